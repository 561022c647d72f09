"""recorded_groups.py STEP…: writes or checks the table and the atomic database of a recorded release, at port 7400.

Releases have stored this data, so it must not change.
"""

import json
import re
import socket
import sys
from contextlib import closing
from http.client import HTTPConnection

YEAR_2100 = 4102444800
TAGS = [{"Key": "stage", "Value": ""}, {"Key": "team", "Value": "shop"}]
ALL_TYPES = [{"S": "é"}, {"N": "-1.5"}, {"B": "/wA="}, {"BOOL": True}, {"NULL": True}, {"M": {"a": {"L": []}}},
             {"SS": ["a"]}, {"NS": ["1"]}, {"BS": ["AA=="]}]
# Both are too large for the head of a group, so they have pages.
JOBS = [f"job-{number}-{'x' * 100}" for number in range(500)]
TEXT = "x" * 8000
# A command that writes, one that reads, and the reply to that.
VALUES = [
    (f"SET string value EXAT {YEAR_2100}", "GET string", "value"),
    (f"SET ending value EXAT {YEAR_2100}", "EXPIRETIME ending", f":{YEAR_2100}"),
    ("RPUSH jobs " + " ".join(JOBS), "LRANGE jobs 0 -1", " ".join(JOBS)),
    ("HSET hash field value", "HGETALL hash", "field value"),
    ("SADD set member", "SMEMBERS set", "member"),
    ("ZADD sorted 1.5 member", "ZRANGE sorted 0 -1 WITHSCORES", "member 1.5"),
    ("XADD stream 1-1 field value", "XRANGE stream - +", "1-1 field value"),
    ("XGROUP CREATE stream group 0\r\nXREADGROUP GROUP group worker STREAMS stream >", "XPENDING stream group",
     ":1 1-1 1-1 worker 1"),
    ("SET deleted value\r\nDEL deleted", "DBSIZE", ":7"),
]


def schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ["HASH", "RANGE"], strict=False)]


DEFINITION = {
    "KeySchema": schema("user", "number"),
    "LocalSecondaryIndexes": [
        {"IndexName": "local", "KeySchema": schema("user", "state"), "Projection": {"ProjectionType": "KEYS_ONLY"}}],
    "GlobalSecondaryIndexes": [
        {"IndexName": "global", "KeySchema": schema("state"), "Projection": {"ProjectionType": "ALL"}}],
}


def key(number):
    return {"user": {"S": f"user-{number % 2}"}, "number": {"N": str(number)}}


def item(number):
    """Every third item is in neither index."""
    state = {"state": {"S": f"state-{number % 3}"}} if number % 3 else {}
    return key(number) | state | {"ends": {"N": str(YEAR_2100)}, "text": {"S": TEXT}, "all": {"L": ALL_TYPES}}


ITEMS = [item(number) for number in range(12)]


def call(operation, **parameters):
    with closing(HTTPConnection("127.0.0.1", 7401, timeout=60)) as connection:
        connection.request("POST", "/", json.dumps({"TableName": "orders", **parameters}),
                           {"X-Amz-Target": f"DynamoDB_20120810.{operation}"})
        response = connection.getresponse()
        assert response.status == 200, (operation, response.read())
        return json.load(response)


def redis(command):
    """Returns the lines of the reply that are not lengths."""
    with socket.create_connection(("127.0.0.1", 7403), 60) as connection, connection.makefile() as replies:
        connection.sendall(f"SELECT 2\r\n{command}\r\nQUIT\r\n".encode())
        return " ".join(line for line in replies.read().splitlines()[1:-1] if not re.match(r"[$*]\d", line))


def expect(found, expected):
    assert found == expected, f"{str(found)[:500]} is not {str(expected)[:500]}"


def create():
    types = {"user": "S", "number": "N", "state": "S"}
    call("CreateTable", **DEFINITION, BillingMode="PAY_PER_REQUEST", Tags=TAGS,
         AttributeDefinitions=[{"AttributeName": name, "AttributeType": kind} for name, kind in types.items()])
    call("UpdateTimeToLive", TimeToLiveSpecification={"AttributeName": "ends", "Enabled": True})


def fill():
    puts = [{"Put": {"TableName": "orders", "Item": each}} for each in [*ITEMS, item(100)]]
    call("TransactWriteItems", TransactItems=puts, ClientRequestToken="fill")
    call("DeleteItem", Key=key(100))
    for command, _, _ in VALUES:
        redis(command)


def change():
    """Writes to the stored rows, and undoes that."""
    expect(call("DeleteItem", Key=key(1), ReturnValues="ALL_OLD")["Attributes"], item(1))
    call("PutItem", Item=item(1))
    for ends in ["LEFT RIGHT", "RIGHT LEFT"]:
        expect(redis(f"LMOVE jobs jobs {ends}"), JOBS[0])


def scan(**options):
    page = call("Scan", **options)
    rest = scan(**options | {"ExclusiveStartKey": page["LastEvaluatedKey"]}) if "LastEvaluatedKey" in page else []
    return sorted(page["Items"] + rest, key=lambda each: int(each["number"]["N"]))


def check():
    table = call("DescribeTable")["Table"]
    for name, parts in DEFINITION.items():
        expect([{field: each[field] for field in parts[0]} for each in table[name]], parts)
    expect(call("ListTagsOfResource", ResourceArn=table["TableArn"])["Tags"], TAGS)
    expect(call("DescribeTimeToLive")["TimeToLiveDescription"],
           {"AttributeName": "ends", "TimeToLiveStatus": "ENABLED"})
    indexed = [each for each in ITEMS if "state" in each]
    expect(scan(), ITEMS)
    expect(scan(IndexName="global"), indexed)
    expect(scan(IndexName="local"), [{name: each[name] for name in ["user", "number", "state"]} for each in indexed])
    for _, command, reply in VALUES:
        expect(redis(command), reply)


for step in sys.argv[1:]:
    {"create": create, "fill": fill, "change": change, "check": check}[step]()
