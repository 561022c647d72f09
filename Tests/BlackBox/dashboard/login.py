"""login.py TOYSTORE HTTP_PORT FOREIGN_PORT FOLDER [NAME…]: the checks of dashboard-login.sh."""

import json
import ssl
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from browser import TIMEOUT_MILLISECONDS, chromium, expect
from databases import redis
from playwright.sync_api import Error
from tables import definition

TOYSTORE, URL = sys.argv[1], f"https://127.0.0.1:{sys.argv[2]}/"
FOREIGN_PORT, FOLDER = int(sys.argv[3]), Path(sys.argv[4])


def toystore(*arguments):
    return subprocess.run([TOYSTORE, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def log():
    return (FOLDER / "n1.log").read_text()


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def submit(page, token):
    expect(page.get_by_label("Token", exact=True)).to_be_focused()
    page.keyboard.insert_text(token)
    page.keyboard.press("Enter")


def log_in(page, name, *grants, view=""):
    token = toystore("token", "create", name, *grants)
    page.goto(URL + view)
    submit(page, token)
    expect(page.locator("#connection")).to_have_text("Live")
    return token


def look_up(page, key):
    page.get_by_label("Key", exact=True).fill(key)
    press(page, "Look up")


def put(page, value):
    page.get_by_label("Value", exact=True).fill(value)
    press(page, "Put")


def expect_form(page):
    expect(page.get_by_role("heading", level=1)).to_have_text("Log in")
    expect(page.get_by_role("navigation")).to_be_hidden()
    assert page.evaluate("sessionStorage.length") == 0
    assert "milk" not in page.content()


def a_browser_without_the_ca_refuses_the_node(page):
    stranger = page.context.browser.browser_type.launch(
        executable_path="/usr/bin/chromium-headless-shell", env={"HOME": str(FOLDER / "other-home")})
    try:
        stranger.new_page().goto(URL)
    except Error as error:
        assert "ERR_CERT_AUTHORITY_INVALID" in error.message, error
    else:
        raise AssertionError("the certificate was not verified")
    finally:
        stranger.close()


def a_wrong_token_is_refused_and_the_right_one_accepted(page):
    token = toystore("token", "create", "typist")
    page.goto(URL)
    expect(page.locator("#login")).to_contain_text("toystore token create")
    submit(page, token[:-1])
    expect(page.get_by_role("alert")).to_have_text("Refused: the token is not one of this cluster.")
    submit(page, "“quoted”")
    expect(page.get_by_role("alert")).to_contain_text("That is not a token")
    expect_form(page)
    submit(page, f" {token} ")
    expect(page.locator("#connection")).to_have_text("Live")


def an_administrator_works_and_logs_out(page):
    urls = []
    page.on("request", lambda request: urls.append(request.url))
    token = log_in(page, "alice", "--admin", view="#keys/cart/1")
    expect(page.locator("#values pre")).to_have_text("milk")
    page.get_by_role("link", name="Overview").click()
    press(page, "Compare now")
    expect(page.locator("#compare-outcome")).to_contain_text("Requested")
    with page.expect_download() as download:
        page.get_by_role("link", name="HTTP API").click()
    assert "/v1/ring" in json.loads(download.value.path().read_text())["paths"]
    assert token not in json.dumps([urls, page.context.storage_state(), page.content(), log()])
    other = page.context.new_page()
    other.goto(URL)
    expect_form(other)
    press(page, "Log out")
    expect_form(page)


def a_limited_token_works_as_far_as_its_grants_go(page):
    denials = log().count("audit: operation denied")
    log_in(page, "shop", "--read", "cart/", "--write", "cart/2")
    expect(page.locator("#ring")).to_contain_text("64partitions")
    expect(page.get_by_text("These need an administrator's token.")).to_be_visible()
    expect(page.get_by_role("button", name="Compare now")).to_be_hidden()
    for _ in range(2):
        page.wait_for_event("response", lambda response: response.url.endswith("v1/cluster") and response.ok)
    assert log().count("audit: operation denied") == denials + 1
    page.get_by_role("link", name="Changes").click()
    expect(page.get_by_text("Changes need an administrator's token.")).to_be_visible()
    page.get_by_role("link", name="Keys").click()
    look_up(page, "salary")
    expect(page.locator("#lookup-outcome")).to_have_text("Not allowed: the token shop may not read this key.")
    look_up(page, "cart/1")
    put(page, "tea")
    expect(page.locator("#write-outcome")).to_have_text("Not allowed: the token shop may not write this key.")
    look_up(page, "cart/2")
    expect(page.locator("#values-title")).to_contain_text("cart/2")
    put(page, "tea")
    expect(page.locator("#values pre")).to_have_text("tea")
    page.get_by_label("Prefix").fill("cart/")
    press(page, "List")
    expect(page.locator("#listed a")).to_have_text(["cart/1", "cart/2"])
    with page.expect_request("**/v1/changes?*"):
        page.get_by_role("switch", name="Live").check()
    for key in ("cart/2", "cart/0"):
        toystore("put", key, "jam")
    expect(page.locator("#values pre")).to_have_text("jam")
    expect(page.locator("#listed a")).to_have_text(["cart/0", "cart/1", "cart/2"])


def a_token_sees_only_its_tables(page):
    log_in(page, "reader", "--read-table", "shop-", view="#tables")
    expect(page.locator("#tables-outcome")).to_have_text("There are no tables that your token may use.")
    writer = toystore("token", "create", "writer", "--write-table", "")
    headers = {"Authorization": f"Bearer {writer}", "X-Amz-Target": "DynamoDB_20120810.CreateTable"}
    for name in ("shop-orders", "salaries"):
        request = {"method": "POST", "headers": headers, "body": json.dumps(definition(name, {"id": "S"}))}
        assert page.evaluate("request => fetch('/', request).then(answer => answer.ok)", request)
    press(page, "Refresh")
    expect(page.locator("#table-list a")).to_have_text(["shop-orders"])
    page.get_by_role("link", name="shop-orders").click()
    expect(page.locator("#items-outcome")).to_contain_text("0 items")
    page.goto(f"{URL}#tables/salaries")
    expect(page.locator("#table-list")).to_contain_text("Not allowed: the token reader may not read the table salaries")


def a_token_sees_only_its_databases_and_folders(page):
    tls = ssl.create_default_context(cafile=FOLDER / "ca.pem")
    login = ("AUTH", toystore("token", "create", "filler", "--admin"))
    for db in ("0", "2", "atomic-3", "atomic-4"):
        redis(URL, db, *[("HSET", key, "in", db) for key in ("app:a:1", "app:b:1", "wages")], login=login, tls=tls)
    for name, grants, db, top, inside in (
        ("part", ("--read", "app:a:", "--read", "app:a:1"), "0", ["app:"], ["app:a:"]),
        ("zero", ("--redis-db", "0", "--read", ""), "0", ["app:", "cart/", "wages"], ["app:a:", "app:b:"]),
        ("two", ("--redis-db", "2", "--read", "app:a"), "2", ["app:"], ["app:a:"]),
        ("queue", ("--atomic-db", "3", "--read", ""), "atomic-3", ["app:", "wages"], ["app:a:", "app:b:"]),
    ):
        refused = []
        tab = page.context.new_page()
        tab.on("response", lambda answer, urls=refused: answer.status == 403 and urls.append(answer.url))
        log_in(tab, name, *grants, view="#keys")
        for names in (top, inside, ["app:a:1"]):
            expect(tab.locator("#listed a")).to_have_text(names)
            tab.locator("#listed a").first.click()
        expect(tab.locator(".elements td")).to_have_text(db)
        expect(tab.locator("[name=db] option")).to_have_attribute("value", db)
        assert all("v1/events" in url for url in refused), refused
        tab.goto(f"{URL}#keys/wages?db=atomic-4&prefix=w")
        for outcome in ("#atomic-outcome", "#listing-outcome"):
            expect(tab.locator(outcome)).to_contain_text(f"Not allowed: the token {name} may not read database 4")
        tab.goto(f"{URL}#keys?db=1&prefix=app:")
        expect(tab.locator("#listing-outcome")).to_contain_text("may not read all keys with this prefix")
        tab.close()
    log_in(page, "monitor", view="#keys")
    expect(page.locator("#listing-outcome")).to_have_text("Your token may not read any keys.")


def a_revocation_returns_to_the_form(page):
    # One follows the stream of events, and the other asks for the status.
    for name, *grants in (("streaming", "--admin"), ("asking", "--read", "cart/")):
        log_in(page, name, *grants, view="#keys/cart/1")
        expect(page.locator("#values pre")).to_have_text("milk")
        toystore("token", "revoke", name)
        expect(page.get_by_role("alert")).to_have_text("You were logged out: the token was revoked.")
        expect_form(page)


def the_form_does_not_repeat_its_requests(page):
    # The page's timers run on a clock that the test can advance.
    page.clock.install()
    page.goto(URL, wait_until="networkidle")
    expect_form(page)
    urls = []
    page.on("request", lambda request: urls.append(request.url))
    page.clock.run_for(60_000)
    page.evaluate("fetch('healthz')")
    assert urls == [f"{URL}healthz"], urls


class ForeignPage(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<title>foreign</title>")

    def log_message(self, *_):
        pass


def a_page_of_another_origin_cannot_use_the_login(page):
    server = ThreadingHTTPServer(("127.0.0.1", FOREIGN_PORT), ForeignPage)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    log_in(page, "visitor", "--admin")
    # The node allows the second origin, so that only the login stands in its way.
    for host, status in (("127.0.0.1", 403), ("localhost", 401)):
        page.goto(f"http://{host}:{FOREIGN_PORT}/")
        assert page.evaluate("sessionStorage.length + localStorage.length + document.cookie.length") == 0
        with page.expect_response(f"{URL}v1/kv/counter?increment=1") as answer:
            page.evaluate(
                "action => document.body.appendChild(Object.assign(document.createElement('form'),"
                " { action, method: 'POST' })).submit()", f"{URL}v1/kv/counter?increment=1")
        assert answer.value.status == status, answer.value.status
        assert not {"authorization", "cookie"} & answer.value.request.all_headers().keys()
        page.wait_for_url(f"{URL}**")
    page.goto(f"http://localhost:{FOREIGN_PORT}/")
    assert page.evaluate("url => fetch(url).then(answer => answer.status)", f"{URL}v1/kv/cart/1") == 401
    # The login was there all the time.
    page.goto(f"{URL}#keys/counter")
    expect(page.locator("#values-title")).to_have_text("“counter” has no value")


def run(browser, check):
    context = browser.new_context()
    context.set_default_timeout(TIMEOUT_MILLISECONDS)
    errors = []
    context.on("weberror", lambda error: errors.append(error.error))
    check(context.new_page())
    assert not errors, errors
    context.close()
    print("ok:", check.__name__.replace("_", " "), flush=True)


toystore("put", "cart/1", "milk")
with chromium(home=FOLDER / "home") as browser:
    for check in (
        a_browser_without_the_ca_refuses_the_node,
        a_wrong_token_is_refused_and_the_right_one_accepted,
        an_administrator_works_and_logs_out,
        a_limited_token_works_as_far_as_its_grants_go,
        a_token_sees_only_its_tables,
        a_token_sees_only_its_databases_and_folders,
        a_revocation_returns_to_the_form,
        the_form_does_not_repeat_its_requests,
        a_page_of_another_origin_cannot_use_the_login,
    ):
        if any(name in check.__name__ for name in sys.argv[5:] or [""]):
            run(browser, check)
