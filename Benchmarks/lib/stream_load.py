"""A load on the stream of a table. Prints its figures as JSON. `count` reads all records, `append` adds --size of them,
`GetRecords` reads --size pages at random positions, and `delay` follows the stream during a load of PutItem."""

import argparse
import json
import random
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from typing import Any, ClassVar

from load import PATIENCE
from protocols import PROTOCOLS, Outcome
from table_load import connect, measure, read_options, send
from table_protocol import HEAD, KEY, PAGE, DynamoDB, Table, random_text

TRANSACTION_SIZE, PARTITION_KEYS = 100, 64
SECONDS_BETWEEN_POLLS = 0.005
STREAMS_HEAD = HEAD.replace(b"DynamoDB_", b"DynamoDBStreams_")


class Reader:
    """A consumer of a table's stream, which begins at the oldest record."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.connection: HTTPConnection = HTTPConnection("127.0.0.1", options.ports[0], timeout=PATIENCE)
        [stream] = self.call("ListStreams", TableName=options.table)["Streams"]
        [shard] = self.call("DescribeStream", StreamArn=stream["StreamArn"])["StreamDescription"]["Shards"]
        self.shard: dict[str, str] = {"StreamArn": stream["StreamArn"], "ShardId": shard["ShardId"]}
        self.position: str = self.iterator("TRIM_HORIZON")

    def call(self, operation: str, **parameters: str) -> Any:
        headers = {"X-Amz-Target": f"DynamoDBStreams_20120810.{operation}"}
        self.connection.request("POST", "/", json.dumps(parameters).encode(), headers)
        response = self.connection.getresponse()
        if response.status != 200:
            raise SystemExit(f"{operation} has the response {response.read(1000)!r}")
        return json.load(response)

    def iterator(self, kind: str, **parameters: str) -> str:
        return str(self.call("GetShardIterator", **self.shard, ShardIteratorType=kind, **parameters)["ShardIterator"])

    def next_page(self) -> list[dict[str, Any]]:
        page = self.call("GetRecords", ShardIterator=self.position)
        self.position = page["NextShardIterator"]
        return [record["dynamodb"] for record in page["Records"]]

    def sequence_numbers(self) -> list[str]:
        return [record["SequenceNumber"] for page in iter(self.next_page, []) for record in page]


class Transactions(DynamoDB):
    """Replaces items that share a partition key, so that one commit gives many records."""

    def parameters(self, number: int) -> bytes:
        keys = (KEY % (b"%d" % (number % PARTITION_KEYS), b"%d" % each) for each in range(TRANSACTION_SIZE))
        put = b'{"Put": {"TableName": "%b", "Item": {%b, "g": {"S": "%b"}}}}'
        table, text = self.options.table.encode(), random_text(8)
        return b'{"TransactItems": [%b]}' % b", ".join(put % (table, key, text) for key in keys)


class TimedPuts(DynamoDB):
    """The attribute `g` has the time at which the request is sent."""

    def content(self, key: tuple[bytes, bytes]) -> tuple[bytes, bytes]:
        return b"%f" % time.monotonic(), random_text(self.options.bytes)


class Pages(DynamoDB):
    iterators: ClassVar[list[str]] = []

    def ask(self, number: int, key: bytes) -> None:
        self.asked = key
        body = json.dumps({"ShardIterator": self.iterators[int(key)], "Limit": PAGE}).encode()
        self.output += STREAMS_HEAD % (b"GetRecords", random_text(36), len(body)) + body

    def outcomes(self) -> Iterator[Outcome]:
        records = self.input.count(b'"eventID"')
        for outcome in super().outcomes():
            if records != PAGE:
                raise SystemExit(f"a page has {records} records instead of {PAGE}")
            yield outcome


def count(options: argparse.Namespace) -> dict[str, float]:
    return {"records": len(Reader(options).sequence_numbers())}


def append(options: argparse.Namespace) -> dict[str, float]:
    PROTOCOLS.update(dynamodb=Transactions)
    options.operation, options.fill, options.keys = "TransactWriteItems", True, options.size // TRANSACTION_SIZE
    return measure(options)


def measure_pages(options: argparse.Namespace) -> dict[str, float]:
    PROTOCOLS.update(dynamodb=Pages)
    options.fill = True
    reader = Reader(options)
    numbers = reader.sequence_numbers()
    starts = random.choices(numbers[:-PAGE], k=options.size)
    Pages.iterators = [reader.iterator("AFTER_SEQUENCE_NUMBER", SequenceNumber=start) for start in starts]
    return measure(options) | {"records": len(numbers)}


def percentiles(name: str, seconds: list[float]) -> dict[str, float]:
    return {f"{name}{rank}": sorted(seconds)[len(seconds) * rank // 100] * 1000 for rank in (50, 99)}


def measure_delay(options: argparse.Namespace) -> dict[str, float]:
    PROTOCOLS.update(dynamodb=TimedPuts)
    options.operation = "PutItem"
    reader, load = Reader(options), connect(options)
    reader.position = reader.iterator("LATEST")
    delays: list[float] = []
    deadline = time.monotonic() + options.seconds + PATIENCE
    with ThreadPoolExecutor() as pool:
        writing = pool.submit(send, load)
        while (not writing.done() or len(delays) < load.counts["done"]) and time.monotonic() < deadline:
            delays += [time.monotonic() - float(record["NewImage"]["g"]["S"]) for record in reader.next_page()]
            time.sleep(SECONDS_BETWEEN_POLLS)
    figures = writing.result()
    if figures["refused"] or len(delays) != figures["done"]:
        raise SystemExit(f"{len(delays)} records have followed these writes: {dict(load.counts)}")
    return figures | percentiles("record", delays) | percentiles("reply", load.latencies)


if __name__ == "__main__":
    loads = {"count": count, "append": append, "GetRecords": measure_pages, "delay": measure_delay}
    Table.options = given = read_options(__doc__, tuple(loads))
    print(json.dumps(loads[given.operation](given)))
