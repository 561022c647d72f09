"""Usage: write_everywhere.py PORT SECONDS

Writes 16 plain keys, 16 atomic databases and 16 items at the node with this base port, each from a client of its own
that waits 100 ms between requests. Each client ends with its first success after the time, or after a further minute.
Prints the longest time between two successes of a client, and the number of failures, for each kind of data.
"""

import http.client
import json
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

PORT, SECONDS = int(sys.argv[1]), float(sys.argv[2])


def send(method, path, body, headers):
    with closing(http.client.HTTPConnection("127.0.0.1", PORT + 1, timeout=60)) as connection:
        connection.request(method, path, body, headers)
        return connection.getresponse().status < 300


def call(operation, **parameters):
    headers = {"X-Amz-Target": f"DynamoDB_20120810.{operation}", "Content-Type": "application/x-amz-json-1.0"}
    return send("POST", "/", json.dumps({"TableName": "everywhere", **parameters}), headers)


def keys(number):
    return send("PUT", f"/v1/kv/everywhere-{number}", "value", {})


def databases(number):
    with socket.create_connection(("127.0.0.1", PORT + 3), timeout=60) as connection:
        connection.sendall(f"SELECT {number}\r\nINCR everywhere\r\n".encode())
        replies = connection.makefile()
        return replies.readline().startswith("+") and replies.readline().startswith(":")


def tables(number):
    return call("PutItem", Item={"id": {"N": str(number)}, "time": {"N": str(time.time_ns())}})


def keep_writing(write, number):
    last = time.monotonic()
    end, pause, failures = last + SECONDS, 0, 0
    while last <= end and time.monotonic() < end + 60:
        time.sleep(0.1)
        is_done = write(number)
        pause = max(pause, time.monotonic() - last)
        if is_done:
            last = time.monotonic()
        else:
            failures += 1
    return pause, failures


call(
    "CreateTable",
    KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "N"}],
    BillingMode="PAY_PER_REQUEST",
)
with ThreadPoolExecutor(48) as pool:
    runs = {write.__name__: pool.map(keep_writing, [write] * 16, range(16)) for write in (keys, databases, tables)}
figures = {}
for kind, results in runs.items():
    pauses, counts = zip(*results, strict=True)
    figures |= {f"{kind}_pause": max(pauses), f"{kind}_failed": sum(counts)}
print(json.dumps(figures))
