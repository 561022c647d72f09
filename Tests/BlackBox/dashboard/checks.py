"""checks.py URL PID PID: clicks through the dashboard of the first process, kills the second, and stops the first.

The cluster has the members n1 to n3, and n4 waits to be admitted.
"""

import os
import re
import signal
import sys
from urllib.request import Request, urlopen

import browsing
import databases
import made_up
import tables
from browser import chromium, expect, open_page

URL, OWN_PID, OTHER_PID = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def visit(page, view):
    page.get_by_role("navigation").get_by_role("link", name=view).click()
    expect(page.locator(f"#{view.lower()}-view")).to_be_visible()


def look_up(page, key):
    page.get_by_label("Key", exact=True).fill(key)
    press(page, "Look up")
    expect(page.locator("#values-title")).to_contain_text(key)


def put(page, value, expected):
    page.get_by_label("Value", exact=True).fill(value)
    press(page, "Put")
    expect(page.locator("#values pre")).to_have_text(expected)


def the_overview_shows_the_cluster(page):
    expect(page.get_by_role("heading", level=1)).to_have_text("n4 is waiting")
    expect(page.locator("#members tbody .badge")).to_have_text(["waiting", "up", "up", "up"])
    expect(page.locator("#ring")).to_contain_text("64partitions")
    expect(page.locator("#figures")).to_contain_text("Plain keys, estimated2060 copies")
    expect(page.locator("#usage-card")).to_be_hidden()
    for role in ("banner", "navigation", "main", "contentinfo"):
        expect(page.get_by_role(role)).to_have_count(1)
    press(page, "Compare now")
    expect(page.locator("#compare-outcome")).to_contain_text("Requested")


def a_key_is_written_with_the_keyboard_alone(page):
    page.reload()
    page.keyboard.press("Tab")
    expect(page.get_by_role("link", name="Skip to content")).to_be_focused()
    page.keyboard.type("/cart\n")
    expect(page.locator("#values-title")).to_have_text("“cart” has no value")
    for _ in range(5):
        page.keyboard.press("Tab")
    page.keyboard.type("milk")
    for _ in range(4):
        page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    expect(page.locator("#values pre")).to_have_text("milk")
    expect(page.locator("#replicas li b")).to_have_count(3)


def siblings_are_shown_side_by_side_and_merged(page):
    page.get_by_label("Add as a sibling").check()
    put(page, "eggs", ["eggs", "milk"])
    expect(page.locator("#replicas")).to_contain_text("A read returns 2 siblings")
    left, right = (value.bounding_box() for value in page.locator("#values pre").all())
    assert left["y"] == right["y"] and left["x"] < right["x"]
    press(page, "Merge in the editor")
    press(page, "Put")
    expect(page.locator("#values pre")).to_have_count(1)
    assert urlopen(f"{URL}v1/kv/cart").read() == b"eggs\nmilk"


def a_write_replaces_only_what_was_on_the_screen(page):
    page.get_by_role("switch", name="Follow").uncheck()
    urlopen(Request(f"{URL}v1/kv/cart?w=all", b"\xff\x00", method="PUT"))
    put(page, "tea", ["ff 00"])
    expect(page.locator("#write-outcome.bad")).to_contain_text("Nothing was written: the key has changed")
    expect(page.get_by_label("Value", exact=True)).to_have_value("tea")
    page.get_by_label("Add as a sibling").check()
    put(page, "tea", ["tea", "ff 00"])
    press(page, "Keep only sibling 2")
    expect(page.locator("#values pre")).to_have_count(1)
    assert urlopen(f"{URL}v1/kv/cart").read() == b"\xff\x00"
    urlopen(Request(f"{URL}v1/kv/cart?w=all", b"jam", method="PUT"))
    page.once("dialog", lambda dialog: dialog.accept())
    press(page, "Delete")
    expect(page.locator("#write-outcome.bad")).to_contain_text("Nothing was written")
    expect(page.locator("#values pre")).to_have_text("jam")
    page.once("dialog", lambda dialog: dialog.accept())
    press(page, "Delete")
    expect(page.locator("#values-title")).to_have_text("“cart” has no value")
    expect(page.locator("#write-outcome")).to_have_text("Deleted.")


def hostile_data_is_shown_as_text(page):
    markup = '"><img src=x onerror=alert(1)><script>alert(2)</script>/../?#%'
    look_up(page, markup)
    put(page, markup, [markup])
    look_up(page, "..")
    put(page, "dots", ["dots"])
    expect(page.locator("#members")).to_contain_text("<i>zone</i>")
    expect(page.locator("main :is(img, script, i)")).to_have_count(0)


def a_stored_page_cannot_run_scripts(page):
    document = b"<title>inert</title><script>document.title = 'ran'</script>"
    urlopen(Request(f"{URL}v1/kv/page", document, {"Content-Type": "text/html"}, method="PUT"))
    other = page.context.browser.new_page()
    other.goto(f"{URL}v1/kv/page")
    assert other.title() == "inert"
    other.close()


def plan(page, change, member):
    page.locator("#change [name=kind]").select_option(label=change)
    page.locator("#change [name=member]").select_option(label=member)
    press(page, "Add to plan")


def a_risk_has_to_be_accepted(page):
    visit(page, "Changes")
    plan(page, "Leave", "n2")
    expect(page.get_by_label("I accept that there will be only 2 copies")).not_to_be_checked()
    press(page, "Commit")
    expect(page.get_by_label("I accept")).to_be_focused()
    page.get_by_role("button", name="Drop").click()
    expect(page.locator("#plan")).to_contain_text("No changes are planned")


def a_plan_shows_its_moves_and_is_committed(page):
    plan(page, "Admit", "n4")
    expect(page.locator("#plan tbody tr").first).to_contain_text("n4")
    assert b'"waiting"' in urlopen(f"{URL}v1/cluster").read()
    press(page, "Commit")
    expect(page.locator("#plan-outcome")).to_have_text("Committed: Admit n4.")
    visit(page, "Overview")
    expect(page.get_by_role("heading", level=1)).to_have_text("All 4 members are up")
    expect(page.locator("#ring")).to_contain_text("n4")


def a_problem_of_health_is_shown_with_its_way_out(page):
    urlopen(Request(f"{URL}v1/repair?action=pause-reaping", method="POST"))
    urlopen(Request(f"{URL}v1/kv/unreaped", method="DELETE"))
    expect(page.get_by_role("heading", level=1)).to_have_text("Reaping has stopped")
    expect(page.locator("#notes")).to_contain_text("toystore reap --resume")
    urlopen(Request(f"{URL}v1/repair?action=resume-reaping", method="POST"))


def a_killed_node_appears_as_down(page):
    page.get_by_label("Filter members").focus()
    os.kill(OTHER_PID, signal.SIGKILL)
    expect(page.get_by_role("heading", level=1)).to_have_text("n3 is down")
    expect(page.locator("#members tbody tr").first).to_contain_text("down")
    expect(page.locator("#events")).to_contain_text(re.compile("n3 (has not answered|is unreachable)"))
    expect(page.get_by_label("Filter members")).to_be_focused()


def a_key_is_read_while_a_node_is_down(page):
    visit(page, "Keys")
    look_up(page, "7")
    expect(page.locator("#values pre")).to_have_text("value 7")


def every_view_fits_a_phone(page):
    page.set_viewport_size({"width": 390, "height": 844})
    for view in ("Keys", "Changes", "Overview"):
        visit(page, view)
        assert page.evaluate("document.documentElement.scrollWidth") <= 390, view


def luminance(element, style):
    """Returns the relative luminance of a color, as WCAG 2 defines it."""
    color = element.evaluate("(element, style) => getComputedStyle(element)[style]", style)
    channels = [int(channel) / 255 for channel in re.findall(r"\d+", color)[:3]]
    linear = [value / 12.92 if value <= 0.04045 else ((value + 0.055) / 1.055) ** 2.4 for value in channels]
    return sum(weight * value for weight, value in zip((0.2126, 0.7152, 0.0722), linear))


def text_is_legible_in_dark_and_light_mode(page):
    for scheme in ("dark", "light"):
        page.emulate_media(color_scheme=scheme)
        background = luminance(page.locator("body"), "backgroundColor")
        assert (background < 0.5) == (scheme == "dark"), scheme
        for selector in ("body", "footer"):
            darker, lighter = sorted((background, luminance(page.locator(selector), "color")))
            assert (lighter + 0.05) / (darker + 0.05) >= 4.5, (scheme, selector)


def a_hundred_members_are_shown(page):
    expect(page.locator("#members tbody tr")).to_have_count(100)
    expect(page.locator("#members tbody tr").first).to_contain_text("n42")
    expect(page.locator("#members")).to_contain_text(made_up.HOSTILE_NAME)
    expect(page.locator("#ring .flow")).to_have_count(3)
    expect(page.locator("#transfers")).to_contain_text("n77 receives from n3, n14 and n60about 2 min")
    expect(page.get_by_role("heading", level=1)).to_have_text("n42 is down, and n77 is joining")
    assert 0.6 < page.locator("#transfers progress").evaluate("bar => bar.position") < 0.7
    expect(page.locator("#tombstones")).to_contain_text("Waiting forn42")
    expect(page.locator("#archive")).to_contain_text("Its last point was current 4 s ago.")
    expect(page.locator("#requests .line:not([d=''])")).to_have_count(2)
    page.get_by_label("By token").check()
    expect(page.locator("#ring .flow")).to_have_count(0)
    page.get_by_label("By owner").check()
    page.get_by_label("Filter members").fill("west")
    expect(page.locator("#members tbody tr")).to_have_count(25)
    page.get_by_label("Filter members").fill("")


def databases_and_tables_are_in_the_overview(page):
    busy, idle = (page.locator("#usage tbody tr").nth(index).locator("th, td") for index in (0, 1))
    expect(busy).to_have_text(["Atomic database 2", "1.25K/s", "0.5/s", "12/s", "8.4 ms", "20,000 keys", "3 MiB"])
    expect(idle).to_contain_text(["Table <img", "0/s", "0/s", "0/s", "–", "–", "–"])
    expect(page.locator("#usage .bad")).to_have_text("12/s")


def run(browser, url, *checks):
    page, complaints = open_page(browser, url)
    for check in checks:
        check(page)
        assert not complaints, complaints
        print("ok:", check.__name__.replace("_", " "), flush=True)
    return page


with chromium() as browser:
    made_up_url = made_up.serve(made_up.a_hundred_members(), history_seconds=10)
    run(
        browser, made_up_url,
        a_hundred_members_are_shown,
        databases_and_tables_are_in_the_overview,
        text_is_legible_in_dark_and_light_mode,
        every_view_fits_a_phone).close()
    page = run(
        browser, URL,
        the_overview_shows_the_cluster,
        a_key_is_written_with_the_keyboard_alone,
        siblings_are_shown_side_by_side_and_merged,
        a_write_replaces_only_what_was_on_the_screen,
        hostile_data_is_shown_as_text,
        a_stored_page_cannot_run_scripts,
        a_risk_has_to_be_accepted,
        a_plan_shows_its_moves_and_is_committed,
        a_problem_of_health_is_shown_with_its_way_out)
    for check in browsing.CHECKS + databases.CHECKS:
        other, complaints = open_page(browser, URL)
        visit(other, "Keys")
        check(other)
        # Some of these checks provoke failures.
        assert all(re.search("status of (400|410|503)", complaint) for complaint in complaints), complaints
        print("ok:", check.__name__.replace("_", " "), flush=True)
        other.close()
    page.close()
    page, complaints = open_page(browser, URL)
    visit(page, "Tables")
    for check in tables.CHECKS:
        check(page)
        assert all("status of 400" in complaint for complaint in complaints), complaints
        print("ok:", check.__name__.replace("_", " "), flush=True)
    page.close()
    page = run(browser, URL, a_killed_node_appears_as_down, a_key_is_read_while_a_node_is_down, every_view_fits_a_phone)
    os.kill(OWN_PID, signal.SIGTERM)
    expect(page.locator("#connection")).to_contain_text("No data since")
    print("ok: the page says when its node has stopped")
