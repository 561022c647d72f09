"""The checks of databases, folders and collections. Each gets a new page, at the view of keys."""

import json
import re
import socket
from base64 import b64decode
from contextlib import ExitStack
from urllib.error import HTTPError
from urllib.parse import urlsplit
from urllib.request import urlopen

from browser import expect
from browsing import browse, expect_keys, go_to, numbered, press
from tables import MARKUP


def redis(url, db, *commands, login=("PING",), tls=None):
    """Runs commands in a database, at the Redis port that has it."""
    connection = socket.create_connection(("127.0.0.1", urlsplit(url).port + 1 + db.startswith("atomic")), timeout=60)
    with tls.wrap_socket(connection, server_hostname="127.0.0.1") if tls else connection as line:
        replies = line.makefile("rb")
        for command in (login, ("SELECT", db.removeprefix("atomic-")), *commands):
            parts = [part if isinstance(part, bytes) else str(part).encode() for part in command]
            line.sendall(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))
            reply = replies.readline()
            assert reply[0] in b"+:$", (command[0], reply)
            if reply.startswith(b"$"):
                replies.read(int(reply[1:]) + 2)


def get(page, path):
    try:
        return json.load(urlopen(f"{page.url.partition('#')[0]}v1/databases{path}", timeout=60))
    except HTTPError as error:
        return json.load(error)


def pages(page, path):
    found = [get(page, path)]
    while "next" in found[-1]:
        assert len(found) < 200, found[-1]
        found.append(get(page, f"{path}&cursor={found[-1]['next']}"))
    return found


def flat(pairs):
    return [part for pair in pairs for part in pair]


def column(page, number):
    return page.locator(f".elements:visible tbody tr > :nth-child({number})")


def expect_column(page, number, values):
    expect(column(page, number)).to_have_text([str(value) for value in values])


def find(page, text):
    page.locator("[name=sought]:visible").fill(text)
    page.keyboard.press("Enter")


def a_database_has_folders_types_sizes_and_expiry(page):
    for db in ("1", "atomic-1"):
        page.get_by_label("Database").select_option(db)
        expect(page.locator("#listing-outcome")).to_have_text("This database has no keys.")
        redis(
            page.url, db, ("SET", "a:b/c", db), ("SET", "a:b/d", 1), ("SET", "a:", 1), ("SET", "a*/x", 1),
            ("HSET", "h", 'a",', "\\", "b", ","),
            ("RPUSH", "l", 1, 1, 1), ("SADD", "s", 1), ("SET", "t", "12345", "EX", 7200), ("ZADD", "z", 1, "a", 2, "b"))
        press(page, "List")
        expect(page.locator("#listed li")).to_have_text([
            "a*/folder", "a:folder", "hhash2 fields", "llist3 elements", "sset1 member", "tstring5 Bin 2 h",
            "zsorted set2 members"])
        page.get_by_role("link", name="a:").press("Enter")
        expect_keys(page, ["a:", "a:b/"])
        expect(page.locator("#listing-outcome")).to_be_focused()
        page.get_by_role("link", name="a:b/").click()
        page.get_by_role("link", name="a:b/c").click()
        page.reload()
        expect(page.locator(".values pre:visible")).to_have_text(db)
        page.locator("#path").get_by_role("link", name="a:").click()
        expect_keys(page, ["a:", "a:b/"])
        page.get_by_label("Folders").uncheck()
        expect_keys(page, ["a:", "a:b/c", "a:b/d"])
        browse(page, "a*")
        expect_keys(page, ["a*/x"])
    page.get_by_label("Database").focus()
    for db, text in (("1", "Redis 1"), ("15", "Redis 15 (empty)"), ("atomic-1", "Atomic 1 (9 keys)")):
        expect(page.locator(f"[name=db] [value='{db}']")).to_have_text(text)
    assert get(page, "/keys?prefix=%ffd")["keys"] == []


def pages_of_folders_have_each_name_once(page):
    longest = "g" * (4096 - len("_db2/"))
    names = [*numbered("big/", range(120)), "big", "big0", "e:", "f/1", "f/2", "f:1", longest, "h"]
    redis(page.url, "2", *(("SET", name, 1) for name in names))
    top = ["big", "big/", "big0", "e:", "f/", "f:", longest, "h"]
    for limit in (1, 3, 100):
        for reverse, expected in (("false", top), ("true", top[::-1])):
            found = pages(page, f"/keys?db=2&folders=true&limit={limit}&reverse={reverse}")
            assert [entry["key"] for each in found for entry in each["keys"]] == expected, found
    for order, first in (("false", "big0"), ("true", "big")):
        assert get(page, f"/keys?db=2&folders=true&after=big/&reverse={order}")["keys"][0]["key"] == first
    names = numbered("key", range(700))
    redis(page.url, "atomic-2", ("MSET", *flat((name, 1) for name in names)))
    go_to(page, "#keys?db=atomic-2")
    expect(page.locator("#listing-outcome")).to_contain_text("% of the database")
    seen = page.locator("#listed a").all_text_contents()
    press(page, "Next page")
    page.reload()
    expect_keys(page, sorted(set(names) - set(seen)))


def collections_are_tables_in_pages(page):
    names = numbered("m", range(140))
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    for db in ("3", "atomic-3"):
        redis(
            page.url, db, ("RPUSH", "list", *names), ("ZADD", "zset", *flat(enumerate(names)), "-inf", names[0]),
            ("SADD", "set", *names), ("HSET", "hash", *flat((name, name.upper()) for name in names)))
        for key, sought in (("list", "7"), ("zset", "m007")):
            go_to(page, f"#keys/{key}?db={db}")
            expect(page.get_by_role("heading", name=f"“{key}” is a")).to_be_visible()
            expect_column(page, 2, names[:50])
            for button, start in (("Next rows", 50), ("Next rows", 100), ("Previous rows", 50)):
                press(page, button)
                expect_column(page, 2, names[start:start + 50])
            press(page, "Copy link to this key")
            expect(page.get_by_text("The link is copied.")).to_be_visible()
            assert page.evaluate("navigator.clipboard.readText()").endswith(f"#keys/{key}?db={db}&at=50")
            page.get_by_role("checkbox", name="Last first").check()
            expect_column(page, 1, range(139, 89, -1))
            find(page, sought)
            expect_column(page, 2, names[7::-1])
            expect(page.get_by_role("button", name="Next rows")).to_be_hidden()
        expect_column(page, 3, [*range(7, 0, -1), "-inf"])
        for key in ("set", "hash"):
            go_to(page, f"#keys/{key}?db={db}")
            expect(page.get_by_role("heading", name=f"“{key}” is a {key} of 140")).to_be_visible()
            seen = column(page, 1).all_text_contents()
            for _ in range(2):
                press(page, "Next rows")
                expect(column(page, 1).last).not_to_have_text(seen[-1])
                seen += column(page, 1).all_text_contents()
            assert sorted(seen) == names, seen
            find(page, "absent")
            expect(page.locator(".elements:visible")).to_contain_text("There is no such")
            find(page, "m077")
            expect_column(page, 1, ["m077"])
        expect_column(page, 2, ["M077"])


def a_stream_has_a_column_for_each_field(page):
    entries = [("XADD", "log", f"{number}-0", "n", number, MARKUP, MARKUP) for number in range(1, 53)]
    redis(page.url, "atomic-4", *entries, ("XADD", "log", "53-0", "n", "a", "n", "b"))
    go_to(page, "#keys/log?db=atomic-4")
    expect(page.locator("#atomic thead th")).to_have_text(["ID", "n", MARKUP])
    expect_column(page, 2, range(1, 51))
    press(page, "Next rows")
    expect_column(page, 1, ["51-0", "52-0", "53-0"])
    expect(column(page, 2).last.locator("dd")).to_have_text(["a", "b"])
    page.get_by_role("checkbox", name="Last first").check()
    expect(column(page, 1).first).to_have_text("53-0")
    find(page, "2")
    expect_column(page, 1, ["2-0", "1-0"])
    go_to(page, "#keys/log?db=atomic-4&at=nonsense")
    expect(page.locator("#atomic-outcome.bad")).to_contain_text("Invalid stream ID")
    for command, text in ((("XTRIM", "log", "MAXLEN", 0), "It is empty."), (("DEL", "log"), "does not exist")):
        redis(page.url, "atomic-4", command)
        press(page, "Refresh")
        expect(page.locator("#atomic")).to_contain_text(text)


def markup_and_any_bytes_stay_text_and_fit_a_phone(page):
    long = b"x" * 150_000
    shown = {
        MARKUP: MARKUP, "__proto__": "__proto__", "2": "2", "1": "1", b"\xff\0": "hex ff 00", "": "empty",
        "base64url:AA": "base64url:AA", "a\n\u202eb ": r"a\n\u{202e}b␣", long: "x" * 159 + "…Show 146 KiB"}
    page.set_viewport_size({"width": 390, "height": 844})
    for db in ("5", "atomic-5"):
        commands = {
            "hash": ("HSET", flat((each, each) for each in shown)), "list": ("RPUSH", shown), "set": ("SADD", shown),
            "sorted set": ("ZADD", flat(enumerate(shown)))}
        redis(page.url, db, *[(name, f"{MARKUP}:&db={kind}", *rest) for kind, (name, rest) in commands.items()])
        go_to(page, f"#keys?db={db}")
        expect_keys(page, [f"{MARKUP}:"])
        page.locator("#listed a").click()
        for kind in commands:
            page.get_by_role("link", name=f"&db={kind}").click()
            expect(page.get_by_role("heading", name=f"“{MARKUP}:&db={kind}” is a {kind} of 9")).to_be_in_viewport()
            for number in {"hash": (1, 2), "set": (1,)}.get(kind, (2,)):
                expect_column(page, number, shown.values())
            expect(page.locator("main img")).to_have_count(0)
            assert page.evaluate("document.documentElement.scrollWidth") <= 390
        page.get_by_role("button", name="Show 146 KiB").press("Enter")
        with page.expect_download() as download:
            page.get_by_role("link", name="Save").click()
        assert download.value.path().read_bytes() == long
        page.keyboard.press("Escape")
        expect(page.get_by_role("button", name="Show 146 KiB")).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.get_by_role("dialog")).to_be_visible()
    page.go_back()
    expect(page.get_by_role("dialog")).to_be_hidden()
    redis(page.url, "atomic-5", ("SET", "", "nameless"))
    page.get_by_role("link", name="Top").click()
    page.get_by_role("link", name="the empty name").click()
    expect(page.locator("#atomic pre")).to_have_text("nameless")


def a_page_of_large_elements_is_short(page):
    elements = [b"small", *(bytes([number]) * 1_000_000 for number in range(18))]
    redis(page.url, "atomic-6", *[("RPUSH", "large", element) for element in elements])
    found = pages(page, "/value?db=atomic-6&key=large&limit=50")
    assert [b64decode(row[0]) for each in found for row in each["rows"]] == elements
    assert len(found[1]["rows"]) == 1


def a_shared_database_is_followed_and_edited_and_its_ballots_are_folded(page):
    go_to(page, "#keys/h?db=7")
    with page.expect_request("**/v1/changes?*"):
        page.get_by_role("switch", name="Live").check()
    redis(page.url, "7", ("HSET", "h", "a", 1, "b", 2), ("SET", "f:1", 1), ("SET", "f:2", 2))
    expect(page.locator("#listed li")).to_have_text(["f:folder", "hhash2 fields"])
    expect_column(page, 2, [1, 2])
    page.get_by_label("Value", exact=True).fill('{"c": "3"}')
    press(page, "Put")
    expect_column(page, 2, [3])
    expect(page.locator("#listed li")).to_have_text(["f:folder", "hhash1 field"])
    ballot = page.get_by_text(re.compile("^promised")).first
    expect(ballot).to_be_hidden()
    page.locator("#internals summary").press("Enter")
    expect(ballot).to_be_visible()


def the_overview_has_queues_and_their_waiting_workers(page):
    redis(page.url, "atomic-13", ("RPUSH", MARKUP, *range(2000)), ("ZADD", "later", 1, "job"), ("SET", "plain", "x"))
    address = ("127.0.0.1", urlsplit(page.url).port + 2)
    with ExitStack() as stack:
        for _ in range(3):
            stack.enter_context(socket.create_connection(address)).sendall(b"SELECT 13\r\nBLPOP mails 0\r\n")
        page.get_by_role("link", name="Overview").click()
        rows = page.locator("#queues tbody tr", has_text="Atomic 13")
        expect(rows.locator(":nth-child(4)")).to_have_text(["0", "2,000", "1"])
        expect(rows.locator(":nth-child(5)")).to_have_text(["3", "0", "0"])
        expect(rows.locator("a")).to_have_text(["mails", re.compile(re.escape(MARKUP[:20])), "later"])
    expect(rows).to_have_count(2)


def a_wrong_parameter_is_named(page):
    redis(page.url, "atomic-8", ("RPUSH", "list", 1), ("SADD", "set", 1))
    value = "/value?db=atomic-8&key="
    for path in (
        "?db=1", "/keys?db=16", "/keys?db=1&db=1", "/keys?limit=0", "/keys?folders=1", "/keys?prefix=%f",
        "/keys?cursor=!", f"/keys?db=1&prefix={'x' * 4096}", "/keys?db=atomic-8&reverse=true",
        "/keys?db=atomic-8&cursor=-1", "/value?key=k&db=1", f"{value}list&cursor={2**63 - 1}", f"{value}list&member=1",
        f"{value}set&reverse=true", "/keys?db=1&queues=true", f"{value}set&cursor=0&member=1",
    ):
        problem = get(page, path)
        assert (problem["status"], problem["parameter"]) == (400, re.findall(r"(\w+)=", path)[-1]), problem
    go_to(page, "#keys/k?db=99")
    expect(page.locator("#listing-outcome.bad")).to_contain_text("db: must be 0 to 15")
    expect(page.locator("#found")).to_be_hidden()


CHECKS = (
    a_database_has_folders_types_sizes_and_expiry,
    pages_of_folders_have_each_name_once,
    collections_are_tables_in_pages,
    a_stream_has_a_column_for_each_field,
    markup_and_any_bytes_stay_text_and_fit_a_phone,
    a_page_of_large_elements_is_short,
    a_shared_database_is_followed_and_edited_and_its_ballots_are_folded,
    the_overview_has_queues_and_their_waiting_workers,
    a_wrong_parameter_is_named,
)
