"""The checks of the view of tables. They share a page, which is at that view of a cluster without tables."""

import json
from urllib.request import Request, urlopen

from browser import expect
from playwright.sync_api import Page

MARKUP = "<img src=x onerror=alert(1)>"
ALL_TYPES = {
    "__proto__": ({"N": "9" * 38}, "9" * 38),
    "bytes": ({"B": "AP8="}, "base64(AP8=)"),
    "constructor": ({"S": "a\n\u202eb"}, r'"a\n\u{202e}b"'),
    "list": ({"L": [{"NULL": True}, {"BOOL": False}, {"S": "1"}]}, '[null, false, "1"]'),
    "map": ({"M": {"<i>": {"M": {}}}}, '{"<i>": {}}'),
    "sets": ({"L": [{"SS": ["a"]}, {"NS": ["1"]}, {"BS": ["AA=="]}]}, '[set("a"), set(1), set(base64(AA==))]'),
}


def call(page, operation, **parameters):
    service = "DynamoDBStreams" if "StreamArn" in parameters else "DynamoDB"
    headers = {"X-Amz-Target": f"{service}_20120810.{operation}"}
    with urlopen(Request(page.url.partition("#")[0], json.dumps(parameters).encode(), headers), timeout=60) as reply:
        return json.load(reply)


def schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"), strict=False)]


def definition(name, types):
    return {
        "TableName": name, "BillingMode": "PAY_PER_REQUEST", "KeySchema": schema(*types),
        "AttributeDefinitions": [{"AttributeName": each, "AttributeType": kind} for each, kind in types.items()],
    }


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def column(page, number):
    return page.locator(f"#items tbody tr > :nth-child({number})")


def tables_are_listed(page):
    expect(page.locator("#tables-outcome")).to_have_text("There are no tables.")
    index = {"IndexName": "by-state", "KeySchema": schema("state", "customer"), "Projection": {"ProjectionType": "ALL"}}
    call(page, "CreateTable", **definition("orders", {"customer": "S", "number": "N", "state": "S"}),
         GlobalSecondaryIndexes=[index])
    call(page, "CreateTable", **definition("types", {MARKUP: "S"}))
    for place, customer in enumerate(("ann", "bob", "eve")):
        items = [{"customer": {"S": customer}, "number": {"N": str(20 * place + each)}} for each in range(20)]
        items[0]["state"] = {"S": "open"}
        call(page, "BatchWriteItem", RequestItems={"orders": [{"PutRequest": {"Item": item}} for item in items]})
    press(page, "Refresh")
    expect(page.locator("#table-list tbody th")).to_have_text(["orders", "types"])
    expect(page.locator("#table-list tbody tr").first.locator("td")).to_contain_text(
        ["customer (string)", "number (number)", "60", "KiB", "global, by state (string), customer (string); 3 items"])


def tables_have_pages(page):
    def shorten(route):
        parameters = route.request.post_data_json
        route.fallback(post_data=parameters | {"Limit": 1} if "Limit" in parameters else parameters)

    page.route("**/", shorten)
    press(page, "Refresh")
    page.get_by_role("link", name="Further tables").click()
    expect(page.locator("#table-list tbody th")).to_have_text(["types"])
    page.unroute("**/")


def the_progress_of_an_index_is_followed(page):
    # A real index of this size is built too quickly to be seen.
    def delay(route):
        reply = route.fetch().json()
        for index in reply.get("Table", {}).get("GlobalSecondaryIndexes", []):
            index.update(Backfilling=True, BackfillProgress=0.25)
        route.fulfill(json=reply)

    page.route("**/", delay)
    page.get_by_role("link", name="All tables").click()
    expect(page.locator("#table-list .badge")).to_have_text("25 % built")
    page.unroute("**/")
    expect(page.locator("#table-list .badge")).to_have_count(0)


def a_scan_has_pages(page):
    page.get_by_role("link", name="orders").click()
    expect(page.locator("#items-outcome")).to_have_text("Scan, page 1: 50 items, and more may follow.")
    first = column(page, 2).all_inner_texts()
    press(page, "Next page")
    expect(page.locator("#items-outcome")).to_have_text("Scan, page 2: 10 items, and no more.")
    assert sorted(map(int, first + column(page, 2).all_inner_texts())) == list(range(60))
    press(page, "Previous page")
    expect(column(page, 2)).to_have_text(first)


def a_table_and_an_index_are_queried(page):
    page.get_by_label("customer (string)").fill("ann")
    page.keyboard.press("Enter")
    expect(column(page, 1)).to_have_text(['"ann"'] * 20)
    page.get_by_label("number (number)").select_option("<")
    page.get_by_label("Sort key").fill("2")
    press(page, "Query")
    expect(column(page, 2)).to_have_text(["0", "1"])
    page.get_by_label("number (number)").select_option("between")
    page.get_by_label("Up to").fill("four")
    press(page, "Query")
    expect(page.locator("#items-outcome.bad")).to_contain_text("num")
    page.get_by_label("Up to").fill("4")
    page.get_by_label("Descending").check()
    press(page, "Query")
    expect(column(page, 2)).to_have_text(["4", "3", "2"])
    page.get_by_label("Read from").select_option("by-state")
    expect(column(page, 1)).to_have_text(['"open"'] * 3)
    page.get_by_label("state (string)").fill("open")
    page.get_by_label("customer (string)").select_option("begins with")
    page.get_by_label("Sort key").fill("b")
    press(page, "Query")
    expect(column(page, 2)).to_have_text(['"bob"'])


def a_select_has_pages_and_nothing_else_is_run(page: Page) -> None:
    def run(statement: str) -> None:
        page.get_by_label("PartiQL").fill(statement)
        page.keyboard.press("Enter")

    outcome = page.locator("#items-outcome")
    delete = """DELETE FROM orders WHERE customer = 'ann' AND "number" = 1"""
    errors = {f"/* SELECT */ {delete}": "only reads", f"SELECT * FROM orders; {delete}": "at line 1, column 2"}
    for statement, error in errors.items():
        run(statement)
        expect(page.locator("#items-outcome.bad")).to_contain_text(error)
    run(' select "number" from orders')
    expect(outcome).to_have_text("Select, page 1: 50 items, and more may follow.")
    expect(page.locator("#items thead th")).to_have_text(["number"])
    first = column(page, 1).all_inner_texts()
    press(page, "Next page")
    expect(outcome).to_have_text("Select, page 2: 10 items, and no more.")
    assert sorted(map(int, first + column(page, 1).all_inner_texts())) == list(range(60))


def the_latest_changes_are_read_from_the_end_of_the_stream(page: Page) -> None:
    expect(page.locator("#records-card")).to_be_hidden()
    stream = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
    call(page, "UpdateTable", TableName="orders", StreamSpecification=stream)
    press(page, "Refresh")
    expect(page.locator("#records-outcome")).to_have_text("No records.")
    item = {"customer": {"S": "ann"}, "number": {"N": "1"}, "padding": {"S": "x" * 200}}
    notes = [*map(str, range(99)), MARKUP]
    for note in notes:
        call(page, "PutItem", TableName="orders", Item=item | {"note": {"S": note}})
    # An iterator at LATEST waits until the stream has all earlier writes.
    arn = call(page, "DescribeTable", TableName="orders")["Table"]["LatestStreamArn"]
    shard = call(page, "DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"][0]["ShardId"]
    call(page, "GetShardIterator", StreamArn=arn, ShardId=shard, ShardIteratorType="LATEST")
    replies = []
    page.on("response", lambda reply: "ShardIterator" in (reply.request.post_data or "") and replies.append(reply))
    press(page, "Read again")
    expect(page.locator("#records-outcome")).to_have_text("20 of 100 records.")
    expect(page.locator("#records [data-label=After]")).to_have_text([f'{{note: "{each}"}}' for each in notes[:79:-1]])
    assert 20 <= sum(len(reply.json().get("Records", [])) for reply in replies) < 50
    page.locator("#records").get_by_role("button", name=MARKUP).click()
    expect(page.get_by_role("dialog")).to_contain_text("x" * 200)
    expect(page.locator("main img")).to_have_count(0)
    press(page, "Close")


def all_types_are_readable_and_markup_stays_text(page):
    item = {MARKUP: {"S": MARKUP}} | {name: value for name, (value, _) in ALL_TYPES.items()}
    for each in (item, {MARKUP: {"S": "long " * 100}}):
        call(page, "PutItem", TableName="types", Item=each)
    page.goto(page.url.replace("orders", "types"))
    page.reload()
    page.get_by_role("button", name="long").click()
    expect(page.get_by_role("dialog")).to_contain_text("long " * 100)
    press(page, "Close")
    page.get_by_label(MARKUP).fill(MARKUP)
    press(page, "Query")
    expect(page.locator("#items td")).to_have_text([text for _, text in ALL_TYPES.values()])
    press(page, f'"{MARKUP}"')
    expect(page.get_by_role("dialog")).to_contain_text(f'"{MARKUP}": "{MARKUP}"')
    expect(page.locator("main :is(img, i)")).to_have_count(0)


def items_fit_a_phone(page):
    page.set_viewport_size({"width": 390, "height": 844})
    assert page.get_by_role("dialog").bounding_box()["width"] <= 390
    press(page, "Close")
    assert page.evaluate("document.documentElement.scrollWidth") <= 390


def a_missing_table_is_named(page):
    page.goto(page.url.replace("types", "absent"))
    expect(page.locator("#table-list")).to_contain_text("absent not found")
    expect(page.locator("#query")).to_be_hidden()


def the_overview_leads_to_a_table_and_its_time_to_live(page):
    expiry = {"Enabled": True, "AttributeName": "until"}
    call(page, "UpdateTimeToLive", TableName="orders", TimeToLiveSpecification=expiry)
    page.get_by_role("link", name="Overview").click()
    expect(page.locator("#usage tr", has_text="Table orders")).to_contain_text("60 items")
    expect(page.locator("#usage tr", has_text="Table orders")).to_contain_text("100 records")
    expect(page.locator("#usage")).to_contain_text("Atomic database")
    expect(page.locator("#usage")).not_to_contain_text("absent")
    page.get_by_role("link", name="Table orders").click()
    expect(page.locator("#table-list [data-label='Time to live']")).to_have_text("until")


CHECKS = (
    tables_are_listed,
    tables_have_pages,
    the_progress_of_an_index_is_followed,
    a_scan_has_pages,
    a_table_and_an_index_are_queried,
    a_select_has_pages_and_nothing_else_is_run,
    the_latest_changes_are_read_from_the_end_of_the_stream,
    all_types_are_readable_and_markup_stays_text,
    items_fit_a_phone,
    a_missing_table_is_named,
    the_overview_leads_to_a_table_and_its_time_to_live,
)
