"""web_clients.py HTTP_PORT PROXY_PORT FOLDER [NAME…]: the checks of web-clients.sh."""

import importlib
import json
import subprocess
import sys
import time
from base64 import b64decode, b64encode
from io import BytesIO
from pathlib import Path
from urllib.request import Request, urlopen

from browser import chromium, expect, open_page

PORT, PROXY_PORT, FOLDER = int(sys.argv[1]), int(sys.argv[2]), Path(sys.argv[3])
URL = f"http://127.0.0.1:{PORT}/"


def operate(op, key, **fields):
    body = json.dumps([{"op": op, "keyBase64": b64encode(key).decode(), **fields}]).encode()
    [result] = json.load(urlopen(Request(f"{URL}v1/kv:batch", body, {"Content-Type": "application/json"})))
    assert result["status"] <= 300, result
    return result


def put(key, value, **fields):
    operate("put", key, value=b64encode(value).decode(), **fields)


def stored(key):
    """Returns the bytes, the type and the expiry of each value of a key."""
    values = operate("get", key)["values"]
    return [(b64decode(v["value"]), v.get("storedContentType", v["contentType"]), v.get("expires")) for v in values]


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def look_up(page, key):
    page.get_by_role("navigation").get_by_role("link", name="Keys").click()
    page.get_by_label("Key", exact=True).fill(key)
    press(page, "Look up")
    expect(page.locator("#values-title")).to_contain_text(f"“{key}”")


def write(page, button="Put"):
    press(page, button)
    expect(page.locator("#write-outcome.good")).not_to_be_empty()


def the_cache_of_a_browser_returns_nothing_stale(browser):
    page = browser.new_page()
    page.goto(f"http://localhost:{PROXY_PORT}/application")

    def fetched():
        return page.evaluate("url => fetch(url).then(async r => [r.status, await r.text()])", f"{URL}v1/kv/cached")

    assert fetched()[0] == 404
    put(b"cached", b"one")
    assert fetched() == fetched() == [200, "one"]
    put(b"cached", b"two", context="none")
    assert fetched()[0] == 300
    put(b"cached", b"merged")
    assert fetched() == [200, "merged"]
    operate("delete", b"cached")
    assert fetched()[0] == 404


def a_wrong_clock_does_not_change_an_expiry(browser):
    page, complaints = open_page(browser, URL)
    for hours in (2, -2):
        page.clock.set_fixed_time(time.time() + hours * 3600)
        key = f"lease{hours}"
        put(key.encode(), b"old", contentType="text/plain", ttl="1h")
        [(_, _, expires)] = stored(key.encode())
        look_up(page, key)
        assert 3000 < int(page.get_by_label("Expires in seconds").input_value()) <= 3600
        page.get_by_label("Value", exact=True).fill("new")
        write(page)
        assert stored(key.encode()) == [(b"new", "text/plain", expires)]
    put(key.encode(), b"for ever", context="none")
    press(page, "Look up")
    write(page, "Keep only sibling 2")
    assert stored(key.encode()) == [(b"new", "text/plain", expires)]
    page.get_by_label("Expires in seconds").fill("")
    press(page, "Put")
    expect(page.locator("#values")).not_to_contain_text("expires")
    assert not complaints, complaints


def an_edit_is_atomic_only_if_its_key_is(browser):
    def is_atomic(key):
        return any("register" in each for each in json.load(urlopen(f"{URL}v1/explain/{key}"))["replicas"])

    page, _ = open_page(browser, URL)
    for value in (b"one", b"two"):
        put(b"plain", value, context="none", w="all")
    look_up(page, "plain")
    write(page, "Keep only sibling 1")
    assert len(stored(b"plain")) == 1 and not is_atomic("plain")
    page.get_by_label("Value", exact=True).fill("three")
    write(page)
    assert stored(b"plain")[0][0] == b"three" and not is_atomic("plain")
    operate("increment", b"counter", increment=1)
    look_up(page, "counter")
    with page.expect_response(lambda response: '"put"' in (response.request.post_data or "")) as written:
        press(page, "Put")
    assert written.value.json()[0]["atomic"]


def what_was_not_edited_is_written_back_byte_for_byte(browser):
    page, _ = open_page(browser, URL)
    for number, (value, media_type) in enumerate([
        (b"\xef\xbb\xbfa\r\nb\rc\n\r\n", ""), (b"caf\xe9\r\n", "text/plain; charset=latin1"), (b"\0", " a\nb "),
    ]):
        key = f"kept{number}"
        put(key.encode(), value, contentType=media_type)
        look_up(page, key)
        page.get_by_label("Expires in seconds").fill("600")
        write(page)
        [(written, written_type, expires)] = stored(key.encode())
        assert (written, written_type) == (value, media_type) and expires, (written, written_type)


def an_edit_keeps_the_ends_of_lines(browser):
    page, _ = open_page(browser, URL)
    for number, (value, typed, expected) in enumerate([
        ("\ufeffa\r\nb\r\n", "\ufeffa\nnew\nb\nc", "\ufeffa\r\nnew\r\nb\r\nc"),
        ("a\r\nb\nc\rd\r\n", "A\nb\nc\nD\n", "A\r\nb\nc\rD\r\n"),
        ("a\nb\r\nc\nd\r\ne\n", "b\nc\nd\nE\n", "b\r\nc\nd\r\nE\n"),
        ("x\na\r\nx\r\n", "x\nx\n", "x\nx\r\n"),
    ]):
        key = f"edited{number}"
        put(key.encode(), value.encode())
        look_up(page, key)
        page.get_by_label("Value", exact=True).fill(typed)
        write(page)
        assert stored(key.encode())[0][0] == expected.encode(), stored(key.encode())


def a_merge_has_the_type_and_the_last_expiry_of_the_siblings(browser):
    page, _ = open_page(browser, URL)
    for value, ttl in [(b"[1]", "2h"), (b"[2]", "1h")]:
        put(b"set", value, contentType="application/json", context="none", ttl=ttl)
    last = max(expires for _, _, expires in stored(b"set"))
    look_up(page, "set")
    assert page.get_by_label("Content type").input_value() == "application/json"
    page.get_by_label("Value", exact=True).fill("[1,2]")
    write(page)
    assert stored(b"set") == [(b"[1,2]", "application/json", last)]


def only_an_allowed_page_increments(browser):
    page = browser.new_page()
    url = f"{URL}v1/kv/visits?increment=1"
    # A browser sends these without a preflight request.
    page.goto(f"http://127.0.0.1:{PROXY_PORT}/application")
    for policy in ("origin", "no-referrer"):
        with page.expect_event("requestfailed") as request:
            options = {"method": "POST", "mode": "no-cors", "referrerPolicy": policy}
            page.evaluate("([url, options]) => fetch(url, options).catch(() => {})", [url, options])
        # The browser does not even pass the refusal on to the page.
        assert "BLOCKED_BY_RESPONSE" in request.value.failure, request.value.failure
    page.goto(f"http://localhost:{PROXY_PORT}/application")
    script = "url => fetch(url, {method: 'POST'}).then(async r => [await r.text(), r.headers.get('X-Toystore-Atomic')])"
    assert page.evaluate(script, url) == ["1", "true"]


def each_key_has_a_link(browser):
    page, complaints = open_page(browser, URL)
    put(b"my links/a#%41", b"text")
    put(b"my links/\xff\n", b"bytes")
    look_up(page, "my links/a#%41")
    assert page.url == f"{URL}#keys/my%20links/a%23%2541", page.url
    page.reload()
    expect(page.locator("#values pre")).to_have_text("text")
    page.get_by_label("Prefix").fill("my links/")
    press(page, "List")
    expect(page.locator("#listed a")).to_have_count(2)
    page.get_by_role("link", name="%ff%0a").click()
    expect(page.locator("#values pre")).to_have_text("bytes")
    page.go_back()
    expect(page.locator("#values pre")).to_have_text("text")
    assert not complaints, complaints


def behind_a_default_proxy_the_page_and_the_log_name_the_remedy(browser):
    page, _ = open_page(browser, f"http://127.0.0.1:{PROXY_PORT}/ops/store/")
    for _ in range(2):
        expect(page.locator("#refusal")).to_contain_text("proxy_set_header Host $http_host")
        page.reload()
    assert (FOLDER / "n1.log").read_text().count(f"web pages of http://127.0.0.1:{PROXY_PORT} may not") == 1


def the_proxy_of_the_guide_passes_everything(browser):
    url = f"http://127.0.0.1:{PROXY_PORT + 1}/"
    page, complaints = open_page(browser, url)
    look_up(page, "a//b")
    page.get_by_label("Value", exact=True).fill("through")
    write(page)
    assert urlopen(f"{url}v1/kv/a//b").read() == b"through"
    assert urlopen(Request(f"{url}v1/kv/a//n?increment=2", method="POST")).read() == b"2"
    large = json.dumps([{"op": "put", "key": "large", "value": "A" * 1_200_000}]).encode()
    [result] = json.load(urlopen(Request(f"{url}v1/kv:batch", large, {"Content-Type": "application/json"})))
    assert result["status"] == 204
    assert not complaints, complaints


def a_generated_client_puts_and_gets(_):
    (FOLDER / "openapi.json").write_bytes(urlopen(f"{URL}openapi.json").read())
    command = "openapi-python-client generate --path openapi.json --meta none --output-path generated"
    subprocess.run(command.split(), cwd=FOLDER, check=True, capture_output=True)
    sys.path.append(str(FOLDER))
    names = ("api.default.put", "api.default.get", "api.default.delete", "client", "types")
    putting, getting, deleting, clients, types = (importlib.import_module(f"generated.{name}") for name in names)
    client = clients.Client(URL)
    for value, context, status in [(b"\xff\0", types.UNSET, 200), (b"two", "none", 300)]:
        body = types.File(BytesIO(value))
        assert putting.sync_detailed("a/b c", client=client, body=body, x_toystore_context=context).status_code == 204
        read = getting.sync_detailed("a/b c", client=client)
        assert read.status_code == status
        assert (read.parsed.payload.read() if status == 200 else b64decode(read.parsed[0].value)) == value
    deleting.sync_detailed("a/b c", client=client, x_toystore_context=read.headers["X-Toystore-Context"])
    assert getting.sync("a/b c", client=client).type_ == "urn:toystore:not-found"
    incrementing = importlib.import_module("generated.api.default.increment")
    assert incrementing.sync("a/b c", client=client, increment=-7) == "-7"


with chromium() as chrome:
    for check in (
        the_cache_of_a_browser_returns_nothing_stale,
        a_wrong_clock_does_not_change_an_expiry,
        an_edit_is_atomic_only_if_its_key_is,
        what_was_not_edited_is_written_back_byte_for_byte,
        an_edit_keeps_the_ends_of_lines,
        a_merge_has_the_type_and_the_last_expiry_of_the_siblings,
        only_an_allowed_page_increments,
        each_key_has_a_link,
        behind_a_default_proxy_the_page_and_the_log_name_the_remedy,
        the_proxy_of_the_guide_passes_everything,
        a_generated_client_puts_and_gets,
    ):
        if any(name in check.__name__ for name in sys.argv[4:] or [""]):
            check(chrome)
            for context in chrome.contexts:
                context.close()
            print("ok:", check.__name__.replace("_", " "), flush=True)
