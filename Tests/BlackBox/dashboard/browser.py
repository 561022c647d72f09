"""Debian's headless Chromium, and pages that record what a dashboard must never do."""

from contextlib import contextmanager

from playwright.sync_api import expect, sync_playwright

# Generous, because the machine may be loaded. Nothing waits for longer than it has to.
TIMEOUT_MILLISECONDS = 60_000
expect.set_options(timeout=TIMEOUT_MILLISECONDS)


@contextmanager
def chromium(home=None):
    """Yields a browser. It trusts the authorities that are imported in the folder `home`."""
    environment = {"HOME": str(home)} if home else None
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path="/usr/bin/chromium-headless-shell", env=environment)
        try:
            yield browser
        finally:
            browser.close()


def is_complaint(message):
    # Chromium reports every status from 400 on. To a wait for a key, 404 is an ordinary answer.
    is_missing_key = "status of 404" in message.text and "?wait=" in message.location["url"]
    return message.type in ("error", "warning") and not is_missing_key


def open_page(browser, url, files=None):
    """Returns a page that shows a cluster, and a list that collects its errors and its requests to other origins.

    The page's own files come from the folder `files` if there is one, and otherwise from the node.
    """
    page = browser.new_page(viewport={"width": 1280, "height": 900})
    page.set_default_timeout(TIMEOUT_MILLISECONDS)
    complaints = []
    page.on("console", lambda message: is_complaint(message) and complaints.append(message.text))
    page.on("pageerror", lambda error: complaints.append(str(error)))
    page.on("request", lambda request: request.url.startswith(url) or complaints.append(request.url))
    if files:
        page.route(url, lambda route: route.fulfill(path=files / "index.html"))
        page.route("**/dashboard/*", lambda route: route.fulfill(path=files / route.request.url.rpartition("/")[2]))
    page.goto(url)
    expect(page.locator("#connection")).to_have_text("Live")
    return page, complaints
