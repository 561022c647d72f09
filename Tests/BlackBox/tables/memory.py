"""The clients of tables-memory.sh. Its arguments are the load, the URL of a node, and its process."""

import re
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.client import HTTPSConnection, IncompleteRead
from pathlib import Path

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from common import client, create, key, post

LOAD, NODE, PID = sys.argv[1:]
TABLE = {"TableName": "large"}
KEYS = [key(number) for number in range(100)]


def check_peak(load):
    peak = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{PID}/status").read_text())[1]) >> 10
    print(f"after {load}, the peak is {peak} MiB", flush=True)
    assert peak < 256


def flood(operation, bodies, expected="ok"):
    """Sends requests at the same time. Some of them may be throttled."""
    def outcome(body):
        try:
            return post(NODE, operation, body)[1].get("__type", "ok").rpartition("#")[2]
        except IncompleteRead:
            return "broken off"

    with ThreadPoolExecutor(len(bodies)) as pool:
        outcomes = list(pool.map(outcome, bodies))
    check_peak(f"{len(bodies)} of {operation} ({outcomes.count('ThrottlingException')} throttled)")
    assert set(outcomes) - {"ThrottlingException"} == {expected}, outcomes


def send_calls():
    dynamodb = client(NODE)
    create(dynamodb, "large")
    for each in KEYS:
        dynamodb.put_item(**TABLE, Item={**each, "v": {"S": "x" * 400_000}})
    # These widen the gate's window.
    for _ in range(200):
        dynamodb.get_item(**TABLE, Key=key("absent"))
    check_peak("the puts")

    wanted = {"large": {"Keys": KEYS}}
    flood("BatchGetItem", 16 * [{"RequestItems": wanted}])
    found = []
    while wanted:
        reply = dynamodb.batch_get_item(RequestItems=wanted)
        found += [int(item["id"]["S"]) for item in reply["Responses"]["large"]]
        wanted = reply["UnprocessedKeys"]
    assert sorted(found) == list(range(100))

    items = [{**TABLE, "Key": each} for each in KEYS]
    failing = {"ConditionExpression": "id = v", "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}
    checks = [{"ConditionCheck": item | failing} for item in items]
    flood("Scan", 100 * [{**TABLE, "FilterExpression": "id = v"}])
    flood("TransactGetItems", 16 * [{"TransactItems": [{"Get": item} for item in items]}], "ValidationException")
    flood("TransactWriteItems", 16 * [{"TransactItems": checks[:10]}], "TransactionCanceledException")
    flood("TransactWriteItems", 4 * [{"TransactItems": checks}], "ValidationException")
    flood("DeleteItem", [item | {"ReturnValues": "ALL_OLD"} for item in items])


def send_bodies():
    """Sends 400 MiB in bodies that each lack their last byte."""
    body = bytes(8 << 20)
    access_key = Path("keys").read_text().split()[0].partition("=")[2]
    request = AWSRequest("POST", NODE, {"X-Amz-Target": "DynamoDB_20120810.Scan", "Content-Length": str(len(body) + 1)})
    SigV4Auth(Credentials(access_key, "wrong"), "dynamodb", "anywhere").add_auth(request)
    context = ssl.create_default_context(cafile="ca.pem")
    connections = [HTTPSConnection(NODE.removeprefix("https://"), context=context, timeout=60) for _ in range(50)]
    replies = []
    for connection in connections:
        with suppress(OSError):
            connection.request("POST", "/", body, dict(request.headers))
    check_peak("the bodies")
    for connection in connections:
        with suppress(OSError):
            connection.send(b" ")
            replies.append(connection.getresponse().read())
    assert any(b"#ThrottlingException" in reply for reply in replies), replies


{"calls": send_calls, "bodies": send_bodies}[LOAD]()
