"""A load on the table `items`, or on keys over HTTP. Prints its figures as JSON, once the servers are idle again."""

import argparse
import base64
import json
import random
import re
from collections.abc import Iterator

from protocols import PROTOCOLS, Outcome, Protocol
from queue_load import measure

BATCH, PAGE = 25, 10
OPERATIONS = ("idle", "fill-keys", "get", "put", "BatchWriteItem", "GetItem", "PutItem", "TransactWriteItems", "Query")
# The fields that boto3 sends, with a shorter User-Agent. A node without a secret does not check the signature.
HEAD = (
    b"POST / HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: identity\r\nX-Amz-Target: DynamoDB_20120810.%b\r\n"
    b"Content-Type: application/x-amz-json-1.0\r\nUser-Agent: Boto3\r\nX-Amz-Date: 20260101T000000Z\r\n"
    b"Authorization: AWS4-HMAC-SHA256 Credential=dummy/20260101/us-east-1/dynamodb/aws4_request, "
    b"SignedHeaders=content-type;host;x-amz-date;x-amz-target, Signature=" + b"0" * 64 + b"\r\n"
    b"amz-sdk-invocation-id: %b\r\namz-sdk-request: attempt=1\r\nContent-Length: %d\r\n\r\n"
)
LENGTH = re.compile(rb"(?i)content-length: (\d+)")


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("operation", choices=OPERATIONS, help="BatchWriteItem fills the table")
    parser.add_argument("ports", type=int, nargs="+")
    parser.add_argument("--size", type=int, default=100, help="the number of items, a multiple of 100")
    parser.add_argument("--partition", type=int, default=1, help="the items that share a partition key")
    parser.add_argument("--bytes", type=int, default=1000, help="of a value")
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--idle", type=float, default=0, help="the share of a core that the idle servers use")
    parser.add_argument("--pids", type=int, nargs="*", default=[], help="the servers")
    parser.set_defaults(protocol="table", depth=1, prefix="", pause=0, login=None)
    options = parser.parse_args()
    options.fill = options.operation in ("fill-keys", "BatchWriteItem")
    options.keys = options.size // BATCH if options.operation == "BatchWriteItem" else options.size
    return options


def unique() -> bytes:
    return b"%036x" % random.getrandbits(144)


class Table(Protocol):
    options: argparse.Namespace

    def __init__(self, operation: str, value: bytes) -> None:
        super().__init__(operation, base64.b32encode(value)[: max(len(value) - len(unique()), 0)])
        self.asked = b""

    def key(self, number: int) -> bytes:
        return b'"p": {"S": "%08d"}, "s": {"N": "%d"}' % divmod(number, self.options.partition)

    def item(self, number: int) -> bytes:
        """Returns a new value each time, because a write that changes nothing could be cheaper."""
        return b'"Item": {%b, "value": {"S": "%b%b"}}' % (self.key(number), unique(), self.value)

    def parameters(self, number: int) -> bytes:
        match self.operation:
            case "GetItem":
                return b'{"TableName": "items", "Key": {%b}}' % self.key(number)
            case "PutItem":
                return b'{"TableName": "items", %b}' % self.item(number)
            case "TransactWriteItems":
                pair = number, (number + random.randrange(1, self.options.size)) % self.options.size
                puts = b", ".join(b'{"Put": {"TableName": "items", %b}}' % self.item(each) for each in pair)
                return b'{"TransactItems": [%b], "ClientRequestToken": "%b"}' % (puts, unique())
            case "Query":
                return (
                    b'{"TableName": "items", "KeyConditionExpression": "p = :p AND s >= :s", "Limit": %d, '
                    b'"ExpressionAttributeValues": {":p": {"S": "%08d"}, ":s": {"N": "%d"}}}'
                ) % (PAGE, *divmod(number - number % PAGE, self.options.partition))
        puts = b", ".join(b'{"PutRequest": {%b}}' % self.item(number * BATCH + each) for each in range(BATCH))
        return b'{"RequestItems": {"items": [%b]}}' % puts

    def ask(self, number: int, key: bytes) -> None:
        self.asked = key
        if self.operation == "get":
            self.output += b"GET /v1/kv/%b HTTP/1.1\r\nHost: localhost\r\n\r\n" % key
        elif self.operation in ("put", "fill-keys"):
            body, condition = unique() + self.value, b"If-Match: *\r\n" if self.operation == "put" else b""
            self.output += b"PUT /v1/kv/%b?atomic=true HTTP/1.1\r\nHost: localhost\r\n" % key
            self.output += b"%bContent-Length: %d\r\n\r\n%b" % (condition, len(body), body)
        else:
            body = self.parameters(int(key))
            self.output += HEAD % (self.operation.encode(), unique(), len(body)) + body

    def outcomes(self) -> Iterator[Outcome]:
        if (end := self.input.find(b"\r\n\r\n")) < 0:
            return
        length = LENGTH.search(self.input, 0, end)
        if length and len(self.input) < end + 4 + int(length[1]):
            return
        response, self.input = self.input, bytearray()
        is_success = response.startswith(b"HTTP/1.1 2") and not (self.options.fill and b"PutRequest" in response)
        values = {"get": 1, "GetItem": 1, "Query": PAGE}.get(self.operation, 0)
        if is_success and len(response) - end >= values * self.options.bytes:
            yield self.next_in_order("done")
        elif not re.search(rb"^HTTP/1.1 50[34]|may have been|Throttling|TransactionConflict|PutRequest", response):
            raise SystemExit(f"{self.operation} has the response {bytes(response[:1000])!r}")
        elif self.options.fill:
            self.ask(0, self.asked)
        else:
            yield self.next_in_order("refused")


if __name__ == "__main__":
    Table.options, PROTOCOLS["table"] = read_options(), Table
    print(json.dumps(measure(Table.options)))
