"""The checks of listings, links and live updates. Each gets a new page, at the view of keys."""

import json
from base64 import b64encode
from urllib.request import Request, urlopen

from browser import expect


def operate(page, op, *keys, value=b"", **fields):
    if op == "put":
        fields["value"] = b64encode(value).decode()
    batch = [{"op": op, "keyBase64": b64encode(key).decode(), **fields} for key in keys]
    request = Request(f"{page.url.partition('#')[0]}v1/kv:batch", json.dumps(batch).encode())
    request.add_header("Content-Type", "application/json")
    failures = [result for result in json.load(urlopen(request)) if result["status"] >= 300]
    assert not failures, failures[0]


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def browse(page, prefix):
    page.get_by_label("Prefix").fill(prefix)
    press(page, "List")


def go_to(page, fragment):
    page.goto(page.url.partition("#")[0] + fragment)


def expect_keys(page, names):
    expect(page.locator("#listed a")).to_have_text(names)


def numbered(prefix, numbers):
    return [f"{prefix}{number:03}" for number in numbers]


def keys_are_listed_in_order_and_in_pages(page):
    urls = []
    page.on("request", lambda request: "v1/databases/keys" in request.url and urls.append(request.url))
    operate(page, "put", b"page.", b"page0", *map(str.encode, numbered("page/", range(200))))
    browse(page, "page/")
    expect_keys(page, numbered("page/", range(100)))
    press(page, "Next page")
    expect_keys(page, numbered("page/", range(100, 200)))
    expect(page.locator("#listing-outcome")).to_have_text("100 keys, and no more.")
    expect(page.locator("#listing-outcome")).to_be_focused()
    expect(page.get_by_role("button", name="Next page")).to_be_hidden()
    page.go_back()
    expect_keys(page, numbered("page/", range(100)))
    page.get_by_label("Reverse").check()
    expect_keys(page, numbered("page/", range(199, 99, -1)))
    press(page, "Next page")
    page.reload()
    expect_keys(page, numbered("page/", range(99, -1, -1)))
    press(page, "First page")
    expect_keys(page, numbered("page/", range(199, 99, -1)))
    browse(page, "<b>none")
    expect(page.locator("#listing-outcome")).to_have_text("No key begins with “<b>none”.")
    assert urls and not any("changes=" in url for url in urls), urls


def links_name_any_bytes(page):
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    names = {b"\xff?prefix=&reverse": "%ff%3fprefix%3d%26reverse", b"\xff\0": "%ff%00", b"\xff/../#": "%ff%2f..%2f%23"}
    for key, name in names.items():
        operate(page, "put", key, value=name.encode())
    go_to(page, "#keys?prefix=%ff")
    expect_keys(page, sorted(names.values()))
    for name in names.values():
        page.get_by_role("link", name=name).press("Enter")
        expect(page.locator("#values pre")).to_have_text(name)
        expect(page.locator("#listed [aria-current]")).to_have_text(name)
    for _ in names:
        page.go_back()
    expect(page.locator("#found")).to_be_hidden()
    page.go_forward()
    expect(page.locator("#values pre")).to_have_text("%ff%3fprefix%3d%26reverse")
    for what, fragment in (("key", "#keys/%ff%3fprefix%3d%26reverse"), ("list", "#keys?prefix=%ff")):
        press(page, f"Copy link to this {what}")
        expect(page.locator(f"[id^={what}][id$=copied]")).to_have_text("The link is copied.")
        assert page.evaluate("navigator.clipboard.readText()") == page.url.partition("#")[0] + fragment


def invisible_characters_of_keys_are_shown(page):
    for key in ("seen/\u202egpj.exe", "seen/a ", "seen/a b", "seen/a\u00a0b"):
        operate(page, "put", key.encode(), value=b"1")
    go_to(page, "#keys?prefix=seen/")
    expect_keys(page, ["seen%2fa%20", "seen/a b", "seen%2fa%c2%a0b", "seen%2f%e2%80%aegpj.exe"])


def an_open_key_follows_its_changes(page):
    go_to(page, "#keys/followed")
    expect(page.locator("#values-title")).to_contain_text("has no value")
    for value in ("one", "<i>two</i>"):
        operate(page, "put", b"followed", value=value.encode())
        expect(page.locator("#values pre")).to_have_text(value)
        expect(page.get_by_label("Value", exact=True)).to_have_value(value)
    operate(page, "put", b"followed", value=b"three", context="none")
    expect(page.locator("#values pre")).to_have_count(2)
    operate(page, "delete", b"followed")
    expect(page.locator("#values-title")).to_contain_text("has no value")
    operate(page, "put", b"followed", value=b"brief", ttl="5s")
    expect(page.locator("#values pre")).to_have_text("brief")
    expect(page.locator("#values-title")).to_contain_text("has no value")


def an_update_keeps_the_edits(page):
    editor, warning = page.get_by_label("Value", exact=True), page.locator("#overtaken")
    go_to(page, "#keys/edited")
    for choice, written in (("Keep my edits", "mine"), ("Discard my edits", "theirs"), ("Put", "mine")):
        editor.fill("mine")
        operate(page, "put", b"edited", value=b"theirs")
        expect(warning).to_be_visible()
        expect(page.locator("#values pre")).to_have_text("theirs")
        expect(editor).to_have_value("mine")
        expect(editor).to_be_focused()
        press(page, choice)
        expect(warning).to_be_hidden()
        if choice == "Put":
            expect(page.locator("#write-outcome.bad")).to_contain_text("Nothing was written")
        editor.fill(f"{editor.input_value()}!")
        press(page, "Put")
        expect(page.locator("#write-outcome")).to_have_text("Written.")
        expect(page.locator("#values pre")).to_have_text(f"{written}!")


def a_live_list_shows_keys_that_come_and_go(page):
    operate(page, "put", b"live/b", b"live/d")
    operate(page, "put", b"live/early", ttl="5s")
    browse(page, "live/")
    page.get_by_role("switch", name="Live").press("Space")
    expect_keys(page, ["live/b", "live/d"])
    page.get_by_role("link", name="live/b").focus()
    operate(page, "put", b"live/a", b"live/<i>", b"lively")
    operate(page, "put", b"live/c", ttl="5s")
    expect_keys(page, ["live/<i>", "live/a", "live/b", "live/c", "live/d"])
    expect(page.get_by_role("link", name="live/b")).to_be_focused()
    operate(page, "delete", b"live/b")
    expect_keys(page, ["live/<i>", "live/a", "live/d"])
    expect(page.get_by_role("link", name="live/d")).to_be_focused()


def a_live_page_keeps_its_length(page):
    names = numbered("full/", range(1, 101))
    operate(page, "put", *map(str.encode, names))
    page.get_by_label("Prefix").fill("full/")
    page.get_by_role("switch", name="Live").check()
    expect_keys(page, names)
    operate(page, "put", b"full/000", b"full/101")
    expect_keys(page, numbered("full/", range(100)))
    press(page, "Next page")
    expect_keys(page, ["full/100", "full/101"])
    operate(page, "put", b"full/0505", b"full/102")
    expect_keys(page, ["full/100", "full/101", "full/102"])


def refuse(route, status):
    route.fulfill(status=status, json={"status": status, "detail": "it is a test"})


def a_live_list_survives_failures(page):
    statuses = [503, 410]

    def fail(route):
        if statuses[0] == 410:
            operate(page, "put", b"shaky/missed")
        refuse(route, statuses.pop(0))

    page.route("**/v1/changes?*", fail, times=2)
    page.get_by_label("Prefix").fill("shaky/")
    page.get_by_role("switch", name="Live").check()
    expect(page.locator("#listing-live")).to_contain_text("Updates are interrupted")
    expect_keys(page, ["shaky/missed"])
    expect(page.locator("#listing-live")).to_be_empty()
    operate(page, "put", b"shaky/later")
    expect_keys(page, ["shaky/later", "shaky/missed"])


def polls_end_when_they_are_out_of_sight(page):
    # Counted in the page, which sees the end of one poll and the start of the next in their true order.
    page.add_init_script("""
        const original = fetch;
        Object.assign(window, { polls: 0, mostPolls: 0, fetch(path, options) {
          if (!path.includes("wait=")) return original(path, options);
          mostPolls = Math.max(mostPolls, ++polls);
          const end = Promise.withResolvers();
          options.signal.addEventListener("abort", end.resolve);
          document.documentElement.dataset.polls = polls;
          end.promise.then(() => document.documentElement.dataset.polls = --polls);
          return original(path, options).finally(end.resolve);
        } });""")

    def expect_polls(count):
        expect(page.locator("html")).to_have_attribute("data-polls", str(count))

    def hide(is_hidden):
        page.evaluate("""value => {
            Object.defineProperty(document, "hidden", { value, configurable: true });
            document.dispatchEvent(new Event("visibilitychange"));
        }""", is_hidden)

    page.reload()
    go_to(page, "#keys/sight/a?prefix=sight/")
    page.get_by_role("switch", name="Live").check()
    expect_polls(2)
    hide(True)
    expect_polls(0)
    operate(page, "put", b"sight/a", b"sight/b", value=b"unseen")
    hide(False)
    expect(page.locator("#values pre")).to_have_text("unseen")
    page.get_by_role("link", name="sight/b").click()
    expect_polls(2)
    page.get_by_role("link", name="Overview").click()
    expect_polls(0)
    page.get_by_role("link", name="Keys", exact=True).click()
    expect_polls(2)
    for name, count in (("Live", 1), ("Follow", 0)):
        page.get_by_role("switch", name=name).uncheck()
        expect_polls(count)
    assert page.evaluate("mostPolls") == 2


def a_long_key_and_its_list_fit_a_phone(page):
    operate(page, "put", b"long/" + b"x" * 500, b"long/\xff" + b"x" * 500)
    page.set_viewport_size({"width": 390, "height": 844})
    browse(page, "long/")
    page.locator("#listed a").last.click()
    expect(page.locator("#values-title")).to_be_in_viewport()
    assert page.evaluate("document.documentElement.scrollWidth") <= 390


CHECKS = (
    keys_are_listed_in_order_and_in_pages,
    links_name_any_bytes,
    invisible_characters_of_keys_are_shown,
    an_open_key_follows_its_changes,
    an_update_keeps_the_edits,
    a_live_list_shows_keys_that_come_and_go,
    a_live_page_keeps_its_length,
    a_live_list_survives_failures,
    polls_end_when_they_are_out_of_sight,
    a_long_key_and_its_list_fit_a_phone,
)
