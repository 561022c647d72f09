"""Takes backups and exports during transfers between two tables, and checks their sums.

The arguments are the command line's program, the URL of a node, a value for --node, and the process of the first node
in that value, which it kills.
"""

import json
import os
import random
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event

from common import client, create, key, number, post, scan, wait_until

PROGRAM, URL, NODES, VICTIM = sys.argv[1:]
TABLES = ("left", "right")
ACCOUNTS = range(100)
dynamodb = client(URL)
finished = Event()
transfers = []


def transfer():
    """Moves `shared` between the tables, and `own` within the left one. Both sum to 0."""
    while not finished.is_set():
        first, second = random.sample(ACCOUNTS, 2)
        amount = random.randrange(1, 1000)
        changes = [("left", first, amount, amount), ("left", second, 0, -amount), ("right", second, -amount, 0)]
        updates = [
            {
                "Update": {
                    "TableName": table,
                    "Key": key(account),
                    "UpdateExpression": "ADD #shared :shared, #own :own",
                    "ExpressionAttributeNames": {"#shared": "shared", "#own": "own"},
                    "ExpressionAttributeValues": {":shared": number(shared), ":own": number(own)},
                }
            }
            for table, account, shared, own in changes
        ]
        if post(URL, "TransactWriteItems", {"TransactItems": updates})[0] == 200:
            transfers.append(amount)


def advance():
    goal = len(transfers) + 20
    wait_until(lambda: len(transfers) >= goal, "the transfers go on")


def check(items, attribute, count):
    values = [int(item[attribute]["N"]) for item in items]
    assert len(values) == count and any(values) and sum(values) == 0, f"{len(values)} items sum to {sum(values)}"


def run(*arguments):
    return json.loads(subprocess.check_output([PROGRAM, *arguments, "--json", "--node", NODES], timeout=300))


def export(name):
    report = run("export", "--table", "left", name)
    assert report["oneInstant"], report
    with open(name) as lines:
        check([json.loads(line)["Item"] for line in lines], "own", len(ACCOUNTS))


def back_up():
    report = run("backup", "instant")
    assert report["oneInstant"], report
    for table in TABLES:
        run("restore", "instant", "--table", table, "--as", f"{table}-copy", "--replace")
    check([item for table in TABLES for item in scan(dynamodb, f"{table}-copy")], "shared", 2 * len(ACCOUNTS))


@contextmanager
def stalled_export():
    """Gives an export that has its snapshot, and waits for the reader of its pipe."""
    command = [PROGRAM, "export", "--table", "left", "-", "--node", NODES]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        try:
            assert process.stdout.peek(), process.stderr.read()
            yield process
        finally:
            process.kill()


def check_copies(pool):
    # More than there are slots for pins.
    for _ in range(4):
        with stalled_export() as process:
            process.terminate()
            remarks = process.communicate(timeout=60)[1]
            assert b"interrupted" in remarks and b"waiting for other" not in remarks, remarks
    for turn in range(3):
        advance()
        exports = pool.map(export, [f"left-{turn}-{index}" for index in range(8)])
        back_up()
        list(exports)
    with stalled_export() as process:
        os.kill(int(VICTIM), signal.SIGKILL)
        advance()
        check([json.loads(line)["Item"] for line in process.stdout], "own", len(ACCOUNTS))
        assert b"are of one instant" in process.stderr.read()


for name in TABLES:
    create(dynamodb, name)
    for index in ACCOUNTS:
        # The left table takes several reads, and does not fit into a pipe.
        text = {"S": "x" * (16_000 if name == "left" else 1)}
        dynamodb.put_item(TableName=name, Item={**key(index), "shared": number(0), "own": number(0), "text": text})
with ThreadPoolExecutor(12) as threads:
    writers = [threads.submit(transfer) for _ in range(4)]
    try:
        check_copies(threads)
    finally:
        finished.set()
    for writer in writers:
        writer.result()
for name in TABLES:
    dynamodb.delete_table(TableName=name)
    dynamodb.delete_table(TableName=f"{name}-copy")
