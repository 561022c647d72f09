"""The client of archive.sh and archive-faults.sh. The arguments are the name of a function, and its own."""

import json
import os
import random
import signal
import socket
import ssl
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from http.client import HTTPException
from pathlib import Path

from common import SESSION, check_index, client, create, error_of, key, number, post, scan, wait_until

NODE = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
SIDES = ("left", "right")
dynamodb = client(NODE)


def fill(table, count):
    create(dynamodb, table, "rank")
    puts = [{"PutRequest": {"Item": {**key(index), "rank": number(index % 7)}}} for index in range(int(count))]
    for start in range(0, len(puts), 25):
        assert not dynamodb.batch_write_item(RequestItems={table: puts[start:start + 25]})["UnprocessedItems"]


def refused(code, call, **parameters):
    response = error_of(call, **parameters)
    assert response and response["Error"]["Code"] == code, (parameters, response)


def check_restored(table, items):
    dynamodb.get_waiter("table_exists").wait(TableName=table, WaiterConfig={"Delay": 1, "MaxAttempts": 180})
    assert scan(dynamodb, table) == items, f"{table} has other items than its source had"
    check_index(dynamodb, table, "rank")


def with_keys(file):
    keys = dict(line.split("=") for line in Path(file).read_text().split())
    return client(NODE, aws_access_key_id=keys["AWS_ACCESS_KEY_ID"],
                  aws_secret_access_key=keys["AWS_SECRET_ACCESS_KEY"])


def operations():
    """Uses all operations without a pause. Leaves the backup `kept` of the deleted table `carts`, with 10 items."""
    fill("carts", 10)
    dynamodb.update_continuous_backups(
        TableName="carts", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    first = scan(dynamodb, "carts")
    kept, dropped = (dynamodb.create_backup(TableName="carts", BackupName=name)["BackupDetails"]["BackupArn"]
                     for name in ("kept", "dropped"))
    dynamodb.delete_backup(BackupArn=dropped)
    refused("BackupNotFoundException", dynamodb.describe_backup, BackupArn=dropped)
    wait_until(lambda: [each["BackupStatus"] for each in dynamodb.list_backups()["BackupSummaries"]] == ["AVAILABLE"],
               "one backup is available")
    backups = dynamodb.describe_continuous_backups(TableName="carts")["ContinuousBackupsDescription"]
    window = backups["PointInTimeRecoveryDescription"]
    to_time = dynamodb.restore_table_to_point_in_time
    refused("InvalidRestoreTimeException", to_time, SourceTableName="carts", TargetTableName="never",
            RestoreDateTime=window["EarliestRestorableDateTime"] - timedelta(hours=1))
    refused("TableAlreadyExistsException", dynamodb.restore_table_from_backup, BackupArn=kept, TargetTableName="carts")

    assert not with_keys("writer").list_backups()["BackupSummaries"]
    assert with_keys("reader").describe_backup(BackupArn=kept)["BackupDescription"]["SourceTableDetails"]["KeySchema"]
    for limited in map(with_keys, ("writer", "reader")):
        refused("AccessDeniedException", limited.restore_table_from_backup, BackupArn=kept, TargetTableName="never")
        refused("AccessDeniedException", limited.delete_backup, BackupArn=kept)

    dynamodb.delete_item(TableName="carts", Key=key(0))
    dynamodb.delete_table(TableName="carts")
    to_time(SourceTableName="carts", TargetTableName="latest", UseLatestRestorableTime=True)
    to_time(SourceTableName="carts", TargetTableName="earlier", RestoreDateTime=window["LatestRestorableDateTime"])
    dynamodb.restore_table_from_backup(BackupArn=kept, TargetTableName="named")
    for table, items in (("latest", first[1:]), ("earlier", first), ("named", first)):
        check_restored(table, items)
        dynamodb.delete_table(TableName=table)


def signal_during(operation, request, has_begun, process, sent):
    with ThreadPoolExecutor() as pool:
        call = pool.submit(post, NODE, operation, request)
        while not has_begun():
            assert not call.done(), call.result()
            time.sleep(0.02)
        os.kill(int(process), sent)


def kill_during_restore(table, process):
    signal_during("RestoreTableToPointInTime", {"SourceTableName": table, "TargetTableName": "copy"},
                  lambda: not error_of(dynamodb.describe_table, TableName="copy"), process, signal.SIGKILL)
    check_restored("copy", scan(dynamodb, table))


def stop_during_backup(table, process):
    signal_during("CreateBackup", {"TableName": table, "BackupName": "waiting"},
                  lambda: dynamodb.list_backups()["BackupSummaries"], process, signal.SIGTERM)


def flood(port):
    """Sends pipelines of writes to a Redis port without an end, whatever the replies are."""
    context = ssl.create_default_context(cafile="ca.pem")
    connections = [context.wrap_socket(socket.create_connection(("127.0.0.1", port)), server_hostname="127.0.0.1")
                   for _ in range(16)]
    for connection in connections:
        connection.sendall(b"AUTH " + Path("token").read_bytes())
        assert connection.recv(100) == b"+OK\r\n"
    pipeline = b"".join(b"SET hot/%d x\r\n" % (index % 100) for index in range(500))
    while True:
        for connection in connections:
            connection.sendall(pipeline)
        for connection in connections:
            with connection.makefile() as replies:
                assert all(replies.readline() for _ in range(500))


def prepare(bucket):
    SESSION.client("s3").create_bucket(Bucket=bucket)
    for table in SIDES:
        create(dynamodb, table)


def transfer(*nodes):
    """Moves amounts between the tables, and prints each one that was acknowledged."""
    def work(node):
        while True:
            amount = random.randrange(1, 1000)
            updates = [{"Update": {"TableName": table, "Key": key(random.randrange(50)),
                                   "UpdateExpression": "ADD balance :change",
                                   "ExpressionAttributeValues": {":change": number(change)}}}
                       for table, change in zip(SIDES, (amount, -amount), strict=True)]
            with suppress(OSError, HTTPException):
                if post(node, "TransactWriteItems", {"TransactItems": updates})[0] == 200:
                    os.write(1, b"%d\n" % amount)
            time.sleep(0.05)

    with ThreadPoolExecutor(len(nodes)) as pool:
        list(pool.map(work, nodes))


def check_sum(least):
    """Returns the total of the transfers, which only grows."""
    left, right = (sum(int(item["balance"]["N"]) for item in scan(dynamodb, table)) for table in SIDES)
    assert left == -right >= int(least), f"the tables have {left} and {right}, after transfers of {least}"
    return left


def check_points(program, place, *options):
    """Restores each point that has the tables. The file `acknowledged` has lines with a point and its least total."""
    least = dict(map(int, line.split()) for line in Path("acknowledged").read_text().splitlines())
    bucket, prefix = place.removeprefix("s3://").split("/")
    pages = SESSION.client("s3").get_paginator("list_objects_v2").paginate(Bucket=bucket, Prefix=f"{prefix}/points/")
    names = [Path(name).name for name in pages.search("Contents[].Key")]
    assert len(names) >= max(least), names
    total = 0
    for point, name in enumerate(names[min(least) - 1:], min(least)):
        _, milliseconds, kind = name.split("-")
        instant = datetime.fromtimestamp(int(milliseconds) / 1000, UTC).isoformat()
        print(name, flush=True)
        restore = subprocess.run(
            [program, "restore", place, *options, "--table=left", "--table=right", "--replace", "--at", instant,
             "--json"], stdout=subprocess.PIPE, timeout=300, check=False)
        report = json.loads(restore.stdout)
        # After a long outage, the last state of the tables is too old to stand for a partial point.
        if kind == "partial" and "in a gap" in report.get("failure", ""):
            continue
        assert restore.returncode == 0, report
        assert report["point"]["number"] == point or kind == "partial", report
        total = check_sum(max(total, least.get(point, 0)))


globals()[sys.argv[1]](*sys.argv[2:])
