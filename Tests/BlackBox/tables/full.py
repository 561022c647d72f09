"""full.py NODE CAUSE: fills a table until the node refuses writes with this cause, and then makes room."""

import os
import sys

from botocore.config import Config
from common import client, create, error_of, key, number, wait_until

dynamodb = client(sys.argv[1], config=Config(retries={"total_max_attempts": 1}))
VALUE = {"value": {"S": os.urandom(150_000).hex()}}


def put(table, name):
    return error_of(dynamodb.put_item, TableName=table, Item=key(name) | VALUE)


def get(table, name):
    return dynamodb.get_item(TableName=table, Key=key(name)).get("Item")


def is_refusal(error):
    assert not error or all(part in error["Error"]["Message"] for part in ("not applied", sys.argv[2])), error
    return bool(error)


def fill(start):
    """Returns the first of three keys in a row that are refused."""
    refusals = 0
    for name in range(start, 1000):
        refusals = refusals + 1 if is_refusal(put("large", name)) else 0
        if refusals == 3:
            return name - 2
    raise AssertionError("the node takes 300 MB")


create(dynamodb, "large")
create(dynamodb, "small", indexed="score")
for name in range(5):
    dynamodb.put_item(TableName="small", Item=key(name) | {"score": number(name)})
stored = fill(0)
assert stored > 30, f"the node takes only {stored} items"
assert get("large", stored) is None and get("large", 0) == key(0) | VALUE

actions = [{"Delete": {"TableName": "small", "Key": key(0)}}]
actions += [{"Put": {"TableName": "large", "Item": key(name) | VALUE}} for name in "abcdefgh"]
assert is_refusal(error_of(dynamodb.transact_write_items, TransactItems=actions))
assert get("small", 0) and not any(get("large", name) for name in "abcdefgh")

dynamodb.delete_item(TableName="small", Key=key(0), ReturnValues="ALL_OLD")
assert not dynamodb.batch_write_item(RequestItems={"small": [{"DeleteRequest": {"Key": key(1)}}]})["UnprocessedItems"]
dynamodb.transact_write_items(TransactItems=[{"Delete": {"TableName": "small", "Key": key(name)}} for name in (2, 3)])
assert dynamodb.scan(TableName="small", IndexName="score")["Items"] == [key(4) | {"score": number(4)}]
dynamodb.delete_item(TableName="large", Key=key(0))
assert get("large", 0) is None

fill(stored)
dynamodb.delete_table(TableName="large")
wait_until(lambda: dynamodb.list_tables()["TableNames"] == ["small"], "the table is gone")
for name in range(stored // 4):
    wait_until(lambda name=name: not is_refusal(put("small", name)), f"item {name} is written")
print(f"{sys.argv[2]} after {stored} items of 300 kB: reads and deletes work, and then writes again")
