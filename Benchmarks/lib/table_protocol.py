"""The requests of table_load.py, and their form at Toystore's HTTP port."""

import argparse
import base64
import random
import re
from collections.abc import Iterator

from protocols import Outcome, Protocol

BATCH, PAGE = 25, 10
ITEMS_READ = {"get": 1, "GetItem": 1, "TransactGetItems": 2, "Query": PAGE}
# The fields that boto3 sends, with a shorter User-Agent. A node without a secret does not check the signature.
HEAD = (
    b"POST / HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: identity\r\nX-Amz-Target: DynamoDB_20120810.%b\r\n"
    b"Content-Type: application/x-amz-json-1.0\r\nUser-Agent: Boto3\r\nX-Amz-Date: 20260101T000000Z\r\n"
    b"Authorization: AWS4-HMAC-SHA256 Credential=dummy/20260101/us-east-1/dynamodb/aws4_request, "
    b"SignedHeaders=content-type;host;x-amz-date;x-amz-target, Signature=" + b"0" * 64 + b"\r\n"
    b"amz-sdk-invocation-id: %b\r\namz-sdk-request: attempt=1\r\nContent-Length: %d\r\n\r\n"
)
KEY = b'"p": {"S": "%b"}, "s": {"N": "%b"}'
LENGTH = re.compile(rb"(?i)content-length: (\d+)")


def random_text(length: int) -> bytes:
    return base64.urlsafe_b64encode(random.randbytes(length))[:length]


class Table(Protocol):
    """An item has the keys `p` and `s`, the key `g` of an index, a `value`, and perhaps the counter `n`."""

    options: argparse.Namespace

    def keys(self, number: int) -> list[tuple[bytes, bytes]]:
        """Returns the keys that a request names. They are sorted, so that PostgreSQL has no deadlocks."""
        match self.operation:
            case "BatchWriteItem":
                numbers = [number * BATCH + each for each in range(BATCH)]
            case "TransactWriteItems" | "TransactGetItems":
                numbers = sorted([number, (number + random.randrange(1, self.options.size)) % self.options.size])
            case "Query":
                numbers = [number - number % PAGE]
            case _:
                numbers = [number]
        partition = self.options.partition
        return [(b"%08d" % (each // partition), b"%d" % (each % partition)) for each in numbers]

    def content(self, key: tuple[bytes, bytes]) -> tuple[bytes, bytes]:
        """Returns a new `g` and `value` each time, because a write that changes nothing could be cheaper."""
        # The first item is the hot counter. Its entry must not fall into its own shard by chance, which is far cheaper.
        return b"apart" if key == (b"00000000", b"0") else random_text(8), random_text(self.options.bytes)


class DynamoDB(Table):
    """The operations get, put and fill-keys are for plain keys."""

    asked = b""

    def item(self, key: tuple[bytes, bytes]) -> bytes:
        return b'"Item": {%b, "g": {"S": "%b"}, "value": {"S": "%b"}}' % (KEY % key, *self.content(key))

    def parameters(self, number: int) -> bytes:
        name: bytes = self.options.table.encode()
        table = b'"TableName": "%b"' % name
        keys = self.keys(number)
        addition = b'"UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": "1"}}'
        match self.operation:
            case "GetItem":
                return b'{%b, "Key": {%b}}' % (table, KEY % keys[0])
            case "PutItem":
                return b"{%b, %b}" % (table, self.item(keys[0]))
            case "UpdateItem":
                return b'{%b, "Key": {%b}, %b}' % (table, KEY % keys[0], addition)
            case "TransactGetItems":
                gets = b", ".join(b'{"Get": {%b, "Key": {%b}}}' % (table, KEY % key) for key in keys)
                return b'{"TransactItems": [%b]}' % gets
            case "TransactWriteItems":
                updates = (b'{"Update": {%b, "Key": {%b}, %b}}' % (table, KEY % key, addition) for key in keys)
                return b'{"TransactItems": [%b], "ClientRequestToken": "%b"}' % (b", ".join(updates), random_text(36))
            case "Query":
                return (
                    b'{%b, "KeyConditionExpression": "p = :p AND s >= :s", "Limit": %d, '
                    b'"ExpressionAttributeValues": {":p": {"S": "%b"}, ":s": {"N": "%b"}}}'
                ) % (table, PAGE, *keys[0])
        puts = b", ".join(b'{"PutRequest": {%b}}' % self.item(key) for key in keys)
        return b'{"RequestItems": {"%b": [%b]}}' % (name, puts)

    def ask(self, number: int, key: bytes) -> None:
        self.asked = key
        if self.operation == "get":
            self.output += b"GET /v1/kv/%b HTTP/1.1\r\nHost: localhost\r\n\r\n" % key
        elif self.operation in ("put", "fill-keys"):
            body = random_text(self.options.bytes)
            condition = b"If-Match: *\r\n" if self.operation == "put" else b""
            self.output += b"PUT /v1/kv/%b?atomic=true HTTP/1.1\r\nHost: localhost\r\n" % key
            self.output += b"%bContent-Length: %d\r\n\r\n%b" % (condition, len(body), body)
        else:
            body = self.parameters(int(key))
            self.output += HEAD % (self.operation.encode(), random_text(36), len(body)) + body

    def outcomes(self) -> Iterator[Outcome]:
        if (end := self.input.find(b"\r\n\r\n")) < 0:
            return
        length = LENGTH.search(self.input, 0, end)
        if length and len(self.input) < end + 4 + int(length[1]):
            return
        response, self.input = self.input, bytearray()
        is_success = response.startswith(b"HTTP/1.1 2") and not (self.options.fill and b"PutRequest" in response)
        values = ITEMS_READ.get(self.operation, 0)
        if is_success and len(response) - end >= values * self.options.bytes:
            yield self.next_in_order("done")
        elif not re.search(rb"^HTTP/1.1 50[34]|may have been|Throttling|TransactionConflict|PutRequest", response):
            raise SystemExit(f"{self.operation} has the response {bytes(response[:1000])!r}")
        elif self.options.fill:
            self.ask(0, self.asked)
        else:
            yield self.next_in_order("refused")
