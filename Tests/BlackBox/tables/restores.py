"""The client of random-restores.sh: `SEED TOYSTORE SOURCE_PORT TARGET_PORT`, with the base ports of two nodes."""

import random
import socket
import subprocess
import sys
import time

import boto3
from botocore.exceptions import ClientError

SEED, TOYSTORE, SOURCE, TARGET = sys.argv[1:]
TABLES = ("first", "second")
DATABASES = (0, 5)
KINDS = {"a": "S", "b": "N", "c": "B"}
LATER = 4_000_000_000
VALUES = [{"S": ""}, {"S": "x" * 3000}, {"NULL": True}, {"B": b""}, {"BOOL": False}, {"L": [{"M": {}}]}, {"SS": [""]}]
VALUES += 2 * [{"S": "é\0"}, {"S": "e"}, {"N": "-1E-130"}, {"N": "9" * 38}, {"B": b"\0\xff"}]
draw = random.Random(SEED)


def schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"), strict=False)]


def definitions(*names):
    return [{"AttributeName": name, "AttributeType": KINDS.get(name, "N")} for name in names]


def index(name, *key):
    projections = [{"ProjectionType": kind} for kind in ("ALL", "KEYS_ONLY")]
    projections.append({"ProjectionType": "INCLUDE", "NonKeyAttributes": ["a", "t"]})
    return {"IndexName": name, "KeySchema": schema(*key), "Projection": draw.choice(projections)}


class Node:
    def __init__(self, port):
        self.address = f"127.0.0.1:{port}"
        self.tables = boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{int(port) + 1}")
        self.line = socket.create_connection(("127.0.0.1", int(port) + 3)).makefile("rwb")

    def command(self, *arguments):
        return [TOYSTORE, *arguments, "--node", self.address]

    def run(self, *arguments):
        done = subprocess.run(self.command(*arguments), capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def redis(self, text):
        """Sends a command whose reply has at most one string."""
        words = text.split()
        self.line.write((f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode())
        self.line.flush()
        reply = self.line.readline()
        assert reply and not reply.startswith(b"-"), reply
        if reply.startswith(b"$") and reply != b"$-1\r\n":
            self.line.readline()

    def create(self, name):
        self.tables.create_table(
            TableName=name,
            BillingMode="PAY_PER_REQUEST",
            KeySchema=schema("p", "s"),
            AttributeDefinitions=definitions("p", "s", "t"),
            LocalSecondaryIndexes=[index("local", "p", "t")],
        )

    def write_item(self, name):
        key = {"p": {"N": str(draw.randrange(12))}, "s": {"N": str(draw.randrange(6))}}
        if draw.random() < 0.1:
            self.tables.delete_item(TableName=name, Key=key)
            return
        values = {attribute: draw.choice(VALUES) for attribute in draw.sample(list(KINDS), 2)}
        values["t"] = {"N": str(LATER + draw.randrange(9))}
        try:
            updates = {attribute: {"Value": value} for attribute, value in values.items()}
            self.tables.update_item(TableName=name, Key=key, AttributeUpdates=updates)
        except ClientError as error:
            assert error.response["Error"]["Code"] == "ValidationException", error

    def change_table(self, name):
        if draw.random() < 0.3:
            wanted = {"AttributeName": "t", "Enabled": "AttributeName" not in self.expiry(name)}
            self.tables.update_time_to_live(TableName=name, TimeToLiveSpecification=wanted)
            return
        key = draw.sample(list(KINDS), draw.randint(1, 2))
        new = index(f"by-{key[0]}", *key)
        exists = any(old["IndexName"] == new["IndexName"] for old in self.indexes(name))
        update = {"Delete": {"IndexName": new["IndexName"]}} if exists else {"Create": new}
        more = {} if exists else {"AttributeDefinitions": definitions(*key)}
        self.tables.update_table(TableName=name, GlobalSecondaryIndexUpdates=[update], **more)

    def write_key(self):
        kind = draw.choice(["SET", "RPUSH", "SADD", "HSET", "ZADD", "XADD"])
        key = f"{kind}{draw.randrange(4)}"
        field = {"HSET": draw.randrange(9), "ZADD": draw.random(), "XADD": "* field"}.get(kind, "")
        value = str(draw.randrange(9)) * draw.choice([1, 50] if kind in ("SADD", "ZADD") else [1, 50, 3000, 70_000])
        others = [f"EXPIREAT {key} {LATER}", f"PERSIST {key}", f"DEL {key}", "LPOP RPUSH0"]
        self.redis(f"SELECT {draw.choice(DATABASES)}")
        self.redis(draw.choice(8 * [f"{kind} {key} {field} {value}"] + others))

    def live(self, steps):
        for step in range(steps):
            changes_table = step > steps / 3 and draw.random() < 0.1
            (self.change_table if changes_table else self.write_item)(draw.choice(TABLES))
            self.write_key()

    def expiry(self, name):
        return self.tables.describe_time_to_live(TableName=name)["TimeToLiveDescription"]

    def indexes(self, name):
        table = self.tables.describe_table(TableName=name)["Table"]
        return table["LocalSecondaryIndexes"] + table.get("GlobalSecondaryIndexes", [])

    def table(self, name):
        end = time.monotonic() + 120
        while any(part.get("Backfilling") for part in self.indexes(name)):
            assert time.monotonic() < end, "an index is never complete"
            time.sleep(0.3)

        def scan(**source):
            return list(self.tables.get_paginator("scan").paginate(TableName=name, **source).search("Items"))

        parts = self.indexes(name)
        entries = [(part["KeySchema"], part["Projection"], scan(IndexName=part["IndexName"])) for part in parts]
        return scan(), entries, self.expiry(name)

    def contents(self):
        databases = [self.run("export", "--atomic-db", str(number), "-") for number in DATABASES]
        return databases + [self.table(name) for name in TABLES]

    def settled_contents(self):
        """Reads until nothing changes, because the last request of a killed restore may still be on its way."""
        last = None
        for _ in range(5):
            try:
                current = self.contents()
            except ClientError:
                continue
            if current == last:
                return current
            last = current
        raise AssertionError("the contents cannot be read, or keep changing")


source, target, backup = Node(SOURCE), Node(TARGET), f"backup{SEED}"
for table in TABLES:
    source.create(table)
source.live(150)
source.run("backup", backup)
saved = source.contents()
began = time.monotonic()
target.run("restore", backup)
duration = time.monotonic() - began
assert target.contents() == saved, "the restored data differs"

replace = ["restore", backup, "--replace"]
replace += [f"--table={name}" for name in TABLES] + [f"--atomic-db={number}" for number in DATABASES]
for _ in range(3):
    source.live(30)
    before = source.contents()
    with subprocess.Popen(source.command(*replace), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as restore:
        time.sleep(draw.random() * duration)
        restore.kill()
    parts = list(zip(source.settled_contents(), before, saved, strict=True))
    assert all(part in (old, new) for part, old, new in parts), "a part is neither the old one nor the new"
    print(f"seed {SEED}: a killed restore has left", *("old" if part == old else "new" for part, old, _ in parts))
source.run(*replace)
assert source.contents() == saved, "the replaced data differs"
