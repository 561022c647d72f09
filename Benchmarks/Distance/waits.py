"""Sends requests of each kind to some nodes, one at a time. Prints the percentage that has taken long, as JSON."""

import argparse
import http.client
import json
import socket
from collections.abc import Callable
from time import monotonic


class Node:
    def __init__(self, address: str) -> None:
        host, port = address.split(":")
        self.http = http.client.HTTPConnection(host, int(port) + 1, timeout=15)
        self.redis = [socket.create_connection((host, int(port) + offset), 15).makefile("rwb") for offset in (2, 3)]

    def command(self, line: str, is_atomic: bool = False) -> None:
        stream = self.redis[is_atomic]
        stream.write(line.encode() + b"\r\n")
        stream.flush()
        reply = stream.readline()
        if reply[:1] == b"-" or reply == b"$-1\r\n":
            raise SystemExit(f"{line} has got {reply!r}")
        if reply[:1] == b"$":
            stream.readline()

    def call(self, operation: str, member: str, number: int) -> None:
        body = {"TableName": "items", member: {"p": {"S": f"{number}"}, "s": {"N": "0"}}}
        self.http.request("POST", "/", json.dumps(body), {"X-Amz-Target": f"DynamoDB_20120810.{operation}"})
        response = self.http.getresponse()
        text = response.read()
        if response.status != 200 or (operation == "GetItem" and b"Item" not in text):
            raise SystemExit(f"{operation} has got {text!r}")


REQUESTS: dict[str, Callable[[Node, int], None]] = {
    "SET": lambda node, number: node.command(f"SET key-{number} value"),
    "GET": lambda node, number: node.command(f"GET key-{number}"),
    "DEL": lambda node, number: node.command(f"DEL key-{number}"),
    "INCR": lambda node, number: node.command(f"INCR counter-{number}"),
    "RPUSH": lambda node, number: node.command(f"RPUSH list-{number} value", is_atomic=True),
    "PutItem": lambda node, number: node.call("PutItem", "Item", number),
    "GetItem": lambda node, number: node.call("GetItem", "Key", number),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("addresses", nargs="+", help="HOST:PORT of each node")
    parser.add_argument("--milliseconds", type=float, required=True, help="from which a request counts as long")
    parser.add_argument("--count", type=int, default=320, help="of each kind")
    options = parser.parse_args()
    nodes = [Node(address) for address in options.addresses]
    shares = {}
    for name, send in REQUESTS.items():
        waits = 0
        for number in range(options.count):
            node = nodes[number % len(nodes)]
            if name == "RPUSH":
                # Each database has its own runner.
                node.command(f"SELECT {number // len(nodes) % 16}", is_atomic=True)
            began = monotonic()
            send(node, number)
            waits += (monotonic() - began) * 1000 >= options.milliseconds
        shares[name] = 100 * waits / options.count
    print(json.dumps(shares))


if __name__ == "__main__":
    main()
