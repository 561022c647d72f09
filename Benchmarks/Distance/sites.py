"""Has a client at each of two sites, which sends one request at a time. Prints what they have seen, as JSON."""

import argparse
import http.client
import itertools
import json
import socket
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from time import monotonic, sleep
from typing import Any

VALUE = "x" * 100
KEYS_IN_A_CUT = 200


class Failure(Exception):
    pass


class Node:
    def __init__(self, address: str) -> None:
        host, port = address.split(":")
        self.host, self.port = host, int(port)
        self.http = http.client.HTTPConnection(host, self.port + 1, timeout=15)
        self.redis = socket.create_connection((host, self.port + 2), 15).makefile("rwb")

    def command(self, line: str) -> None:
        self.redis.write(line.encode() + b"\r\n")
        self.redis.flush()
        reply = self.redis.readline()
        if reply[:1] in b"-":
            raise Failure(f"{line} has got {reply!r}")
        if reply[:1] == b"$" and reply != b"$-1\r\n":
            self.redis.readline()

    def request(self, method: str, key: str, body: str | None = None) -> None:
        self.http.request(method, f"/v1/kv/{key}", body)
        response = self.http.getresponse()
        text = response.read()
        if response.status not in (200, 204, 300, 404):
            raise Failure(f"{method} {key} has got {text!r}")

    def inspect(self, path: str) -> Any:
        """Uses a connection of its own, so any thread may call it."""
        connection = http.client.HTTPConnection(self.host, self.port + 1, timeout=15)
        connection.request("GET", path, headers={"Connection": "close"})
        return json.load(connection.getresponse())


Request = Callable[[Node, str], None]
REQUESTS: dict[str, Request] = {
    "SET": lambda node, key: node.command(f"SET {key} {VALUE}"),
    "GET": lambda node, key: node.command(f"GET {key}"),
    "DEL": lambda node, key: node.command(f"DEL {key}"),
    "put": lambda node, key: node.request("PUT", key, VALUE),
    "get": lambda node, key: node.request("GET", key),
    "delete": lambda node, key: node.request("DELETE", key),
}


class Sites:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.nodes = [Node(address) for address in options.addresses]
        self.sites = [self.nodes[:3], self.nodes[3:]]
        self.pool = ThreadPoolExecutor(32)

    def tell_link(self, command: str) -> int:
        """Returns the bytes that have crossed the link."""
        with socket.create_connection(self.options.control.split(":"), 15) as connection:
            connection.sendall(f"{command}\n".encode())
            return int(connection.makefile().readline())

    def count_waits(self, send: Request, prefix: str, site: list[Node]) -> int:
        waits = 0
        for number in range(self.options.count):
            began = monotonic()
            send(site[number % 3], f"{prefix}-{site[0].port}-{number}")
            waits += (monotonic() - began) * 1000 >= self.options.milliseconds
        return waits

    def waits(self) -> dict[str, float]:
        count = 2 * self.options.count
        before = self.tell_link("count")
        sleep(10)
        idle_rate = (self.tell_link("count") - before) / 10
        shares, put_bytes = {}, 0.0
        for name, send in REQUESTS.items():
            began, before = monotonic(), self.tell_link("count")
            prefix = "redis" if name.isupper() else "http"
            shares[name] = 100 * sum(self.pool.map(partial(self.count_waits, send, prefix), self.sites)) / count
            # Until the other site has answered the last one.
            sleep(4 * self.options.milliseconds / 1000)
            if name == "put":
                put_bytes = self.tell_link("count") - before - idle_rate * (monotonic() - began)
        return shares | {"bytes_per_put": round(put_bytes / count)}

    def send_until(self, end: threading.Event, site: list[Node]) -> list[tuple[float, float, bool]]:
        """Returns when each request began, how long it took, and whether it failed."""
        outcomes: list[tuple[float, float, bool]] = []
        # The kinds repeat after seven, so each key gets all of them.
        for number, send in enumerate(itertools.cycle([*REQUESTS.values(), REQUESTS["put"]])):
            if end.wait(0.005):
                break
            began, has_failed = monotonic(), False
            try:
                send(site[number % 3], f"cut-{number % KEYS_IN_A_CUT}")
            except Failure:
                has_failed = True
            outcomes.append((began, monotonic() - began, has_failed))
        return outcomes

    def await_detection(self, node: Node) -> None:
        await_condition(lambda: sum(not each["reachable"] for each in node.inspect("/v1/cluster")["members"]) == 3)

    def await_agreement(self, number: int) -> None:
        path = f"/v1/explain/cut-{number}"
        await_condition(lambda: [each["state"] for each in self.nodes[0].inspect(path)["replicas"]] == ["current"] * 6)

    def cut(self) -> dict[str, float]:
        end = threading.Event()
        clients = [self.pool.submit(self.send_until, end, site) for site in self.sites]
        try:
            sleep(2)
            self.tell_link("cut")
            cut = monotonic()
            list(self.pool.map(self.await_detection, self.nodes))
            detected = monotonic()
            sleep(20)
        finally:
            end.set()
        outcomes = [each for client in clients for each in client.result()]
        self.tell_link("heal")
        healed = monotonic()
        list(self.pool.map(self.await_agreement, range(KEYS_IN_A_CUT)))
        return {
            "requests": len(outcomes),
            "detected_s": detected - cut,
            "failed_before": sum(has_failed for began, _, has_failed in outcomes if began < detected),
            "failed_after": sum(has_failed for began, _, has_failed in outcomes if began >= detected),
            "slowest_ms": 1000 * max(seconds for _, seconds, _ in outcomes),
            "agree_s": monotonic() - healed,
        }


def await_condition(holds: Callable[[], bool]) -> None:
    deadline = monotonic() + 300
    while not holds():
        if monotonic() > deadline:
            raise Failure("the cut is not detected, or the copies do not agree, after five minutes")
        sleep(0.2)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("measurement", choices=["waits", "cut"])
    parser.add_argument("addresses", nargs=6, help="HOST:PORT of the three nodes of each site")
    parser.add_argument("--control", required=True, help="HOST:PORT at which the proxy controls the link")
    parser.add_argument("--milliseconds", type=float, required=True, help="from which a request counts as long")
    parser.add_argument("--count", type=int, default=600, help="of each kind, at each site")
    options = parser.parse_args()
    sites = Sites(options)
    print(json.dumps(sites.waits() if options.measurement == "waits" else sites.cut()))


if __name__ == "__main__":
    main()
