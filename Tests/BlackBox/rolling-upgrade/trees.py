"""trees.py NODE…: changes a table with deep trees through each of these nodes, and checks it through each.

The first run fills the table. The file `trees.json` has the items that the next run must find.
"""

import json
import random
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import boto3
from botocore.config import Config

TABLE = {"TableName": "trees"}
# The items of a partition key are in one shard, and so are the entries of a key of the index. With about 600 KB, they
# need more than the eight pages of 32 KiB that a root of release 0.5 has, so their tree has at least three levels.
PARTITIONS, ITEMS, LENGTHS = "abc", 200, (10, 1000, 8000)
ADDITIONS = 12
EXPECTED = Path("trees.json")
# Each call has to succeed, also at debug builds on a busy machine.
PATIENT = Config(retries={"mode": "standard", "max_attempts": 20})
nodes = [boto3.client("dynamodb", endpoint_url=url, config=PATIENT) for url in sys.argv[1:]]


def key(place):
    return {"p": {"S": PARTITIONS[place // ITEMS]}, "s": {"N": str(place)}}


def new_item(place):
    text = random.randbytes(random.choice(LENGTHS) // 2).hex()
    return key(place) | {"g": {"S": random.choice(PARTITIONS)}, "n": {"N": "0"}, "text": {"S": text}}


def schema(partition):
    return [{"AttributeName": partition, "KeyType": "HASH"}, {"AttributeName": "s", "KeyType": "RANGE"}]


def fill(node):
    node.create_table(
        **TABLE,
        BillingMode="PAY_PER_REQUEST",
        KeySchema=schema("p"),
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": kind} for name, kind in ("pS", "sN", "gS")],
        GlobalSecondaryIndexes=[
            {"IndexName": "by-g", "KeySchema": schema("g"), "Projection": {"ProjectionType": "ALL"}}
        ],
    )
    items = [new_item(place) for place in range(len(PARTITIONS) * ITEMS)]
    for first in range(0, len(items), 10):
        node.transact_write_items(TransactItems=[{"Put": TABLE | {"Item": item}} for item in items[first : first + 10]])
    return items


def choose(items, count):
    return random.sample([place for place, item in enumerate(items) if item], count)


def addition(items, place):
    """Adds 1 to an expected item, and returns the update that does so in the table."""
    items[place]["n"] = {"N": str(int(items[place]["n"]["N"]) + 1)}
    return TABLE | {"Key": key(place), "UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": "1"}}}


def change(node, items):
    deleted, *replaced = choose(items, 12)
    node.delete_item(**TABLE, Key=key(deleted))
    items[deleted] = None
    for place in replaced:
        items[place] = new_item(place)
        node.put_item(**TABLE, Item=items[place])
    node.transact_write_items(TransactItems=[{"Update": addition(items, place)} for place in choose(items, 10)])


def count_together(items):
    """Adds to one item through all nodes at once. Each addition must return a number of its own."""
    [place] = choose(items, 1)
    first = int(items[place]["n"]["N"]) + 1
    with ThreadPoolExecutor(4 * len(nodes)) as pool:
        calls = [pool.submit(node.update_item, **addition(items, place), ReturnValues="UPDATED_NEW")
                 for node in nodes * ADDITIONS]
    numbers = sorted(int(call.result()["Attributes"]["n"]["N"]) for call in calls)
    assert numbers == list(range(first, first + len(calls))), f"the additions from {first} on have returned {numbers}"


def check(node, items):
    def expect(what, found, expected):
        wrong = [item and item["s"]["N"] for item in found + expected if item not in found or item not in expected]
        assert found == expected, f"{what} at {node.meta.endpoint_url} is out of order, or wrong for the items {wrong}"

    for name, index in (("p", {}), ("g", {"IndexName": "by-g"})):
        for value in ({"S": each} for each in PARTITIONS):
            pages = node.get_paginator("query").paginate(
                **TABLE, **index, KeyConditionExpression=f"{name} = :v", ExpressionAttributeValues={":v": value})
            expected = [item for item in items if item and item[name] == value]
            expect(f"a Query for {name} = {value}", list(pages.search("Items")), expected)
    places = random.sample(range(len(items)), 10)
    expected = [items[place] for place in places]
    expect("GetItem", [node.get_item(**TABLE, Key=key(place)).get("Item") for place in places], expected)
    reply = node.transact_get_items(TransactItems=[{"Get": TABLE | {"Key": key(place)}} for place in places])
    expect("TransactGetItems", [each.get("Item") for each in reply["Responses"]], expected)


random.seed(EXPECTED.read_text() if EXPECTED.exists() else 0)
current = json.loads(EXPECTED.read_text()) if EXPECTED.exists() else fill(nodes[0])
for each in nodes:
    change(each, current)
count_together(current)
for each in nodes:
    check(each, current)
EXPECTED.write_text(json.dumps(current))
