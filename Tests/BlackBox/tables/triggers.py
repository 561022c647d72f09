"""The functions and the clients of trigger-faults.sh: triggers.py ROLE ARGUMENT…. A node is its HTTP port."""

import json
import os
import random
import ssl
import sys
import time
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path


def call(node: str, operation: str, **body: object) -> dict:
    connection = HTTPConnection("127.0.0.1", int(node), timeout=30)
    connection.request("POST", "/", json.dumps(body), {"X-Amz-Target": f"DynamoDB_20120810.{operation}"})
    response = connection.getresponse()
    if response.status != 200:
        raise HTTPException(response.read())
    return json.load(response)


def create(node: str, table: str) -> None:
    call(node, "CreateTable", TableName=table, BillingMode="PAY_PER_REQUEST",
         KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
         AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
         StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})


def put(node: str, table: str, *keys: str) -> None:
    for key in keys:
        call(node, "PutItem", TableName=table, Item={"id": {"S": key}, "text": {"S": "x" * 30_000}})


def load(*nodes: str) -> None:
    """Changes a few items of the table `source`, until the file `finish` exists."""
    while not Path("finish").exists():
        node, key = random.choice(nodes), {"id": {"S": f"$(touch injected) '\"\né{random.randrange(12)}"}}
        try:
            if random.random() < 0.2:
                call(node, "DeleteItem", TableName="source", Key=key)
            else:
                call(node, "PutItem", TableName="source", Item={**key, "n": {"N": str(time.time_ns())}})
        except (OSError, HTTPException) as error:
            print(error)
        time.sleep(0.1)


def handle(event: dict, journal: str) -> dict:
    """Appends records to a journal, and sometimes fails at one."""
    with open(journal, "ab", buffering=0) as file:
        for record in event["Records"]:
            assert ":table/source/stream/" in record["eventSourceARN"]
            if random.random() < 0.05:
                return {"batchItemFailures": [{"itemIdentifier": record["dynamodb"]["SequenceNumber"]}]}
            file.write(json.dumps(record["dynamodb"]).encode() + b"\n")
    return {"batchItemFailures": []}


def command() -> None:
    if random.random() < 0.1:
        sys.exit(1)
    print(json.dumps(handle(json.load(sys.stdin), os.environ["TOYSTORE_TRIGGER"] + ".journal")))


class Function(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/silent":
            self.rfile.read()
            return
        fault = random.randrange(20)
        if fault == 0:
            return
        body = json.dumps(handle(event, self.path[1:] + ".journal") if fault > 2 else None).encode()
        self.send_response(500 if fault == 1 else 200)
        if fault == 2:
            self.send_header("X-Amz-Function-Error", "Unhandled")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def serve(port: str, *certificate_and_key: str) -> None:
    server = HTTPServer(("127.0.0.1", int(port)), Function)
    if certificate_and_key:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificate_and_key)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


def compare(node: str, name: str) -> None:
    """Checks that a journal gives the table, and that each record first came right after the last one of its item."""
    changes = [json.loads(line) for line in Path(name + ".journal").read_text().splitlines()]
    copy: dict[str, dict | None] = {}
    latest: dict[str, dict | None] = {}
    highest = 0
    for change in changes:
        key = change["Keys"]["id"]["S"]
        copy[key] = change.get("NewImage")
        if int(change["SequenceNumber"]) > highest:
            assert change.get("OldImage") == latest.get(key), f"a record is missing before {change}"
            highest, latest[key] = int(change["SequenceNumber"]), copy[key]
    table = {item["id"]["S"]: item for item in call(node, "Scan", TableName="source")["Items"]}
    assert table and table == {key: item for key, item in copy.items() if item}, f"{copy} is not {table}"
    print(f"{name}: {len({each['SequenceNumber'] for each in changes})} records in {len(changes)} deliveries")


if __name__ == "__main__":
    {role.__name__: role for role in (create, put, load, command, serve, compare)}[sys.argv[1]](*sys.argv[2:])
