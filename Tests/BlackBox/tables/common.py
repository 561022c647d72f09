"""What the clients of tables.sh, tables-faults.sh and tables-full.sh share. A node is the URL of its HTTP port."""

import json
import time
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import boto3
from botocore.exceptions import ClientError

SESSION = boto3.Session()


def client(node, **options):
    return SESSION.client("dynamodb", endpoint_url=node, **options)


def post(node, operation, body, headers=None):
    """Sends a request once, without an SDK. Returns the status and the JSON."""
    headers = {"X-Amz-Target": f"DynamoDB_20120810.{operation}", **(headers or {})}
    data = body if isinstance(body, bytes) else json.dumps(body).encode()
    try:
        response = urlopen(Request(node, data, headers), timeout=60)
    except HTTPError as error:
        response = error
    with response:
        return response.status, json.load(response)


def key(name):
    return {"id": {"S": str(name)}}


def number(value):
    return {"N": str(value)}


def index_on(attribute):
    return {
        "IndexName": attribute,
        "KeySchema": [{"AttributeName": attribute, "KeyType": "HASH"}],
        "Projection": {"ProjectionType": "ALL"},
    }


def create(dynamodb, table, indexed=None):
    """Creates a table with the key `id`, and perhaps a global index on a number, which has that attribute's name."""
    dynamodb.create_table(
        TableName=table,
        BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": kind}
                              for name, kind in (("id", "S"), (indexed, "N")) if name],
        **({"GlobalSecondaryIndexes": [index_on(indexed)]} if indexed else {}),
    )


def scan(dynamodb, table, **options):
    pages = dynamodb.get_paginator("scan").paginate(TableName=table, **options)
    return sorted((item for page in pages for item in page["Items"]), key=lambda item: json.dumps(item, sort_keys=True))


def check_index(dynamodb, table, attribute):
    items = [item for item in scan(dynamodb, table) if attribute in item]
    entries = scan(dynamodb, table, IndexName=attribute)
    differing = [each for each in items + entries if items.count(each) != entries.count(each)]
    assert items and not differing, f"{len(items)} items of {table} have {len(entries)} entries: {differing[:5]}"


def error_of(call, **parameters):
    """Returns the response to a call if that fails, and otherwise None."""
    try:
        call(**parameters)
    except ClientError as error:
        return error.response
    return None


def wait_until(condition, what, seconds=90):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"after {seconds} s, it is not true that {what}"
        time.sleep(0.5)
