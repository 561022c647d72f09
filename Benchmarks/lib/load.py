"""A closed loop of requests over many connections, each of which obeys Retry-After. Prints its figures as JSON."""

import argparse
import heapq
import json
import os
import random
import select
import socket
import ssl
from collections import Counter
from pathlib import Path
from time import clock_gettime, monotonic

from protocols import PROTOCOLS

# A request without a response after this many seconds has an unknown outcome.
PATIENCE = 15


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("protocol", choices=PROTOCOLS)
    parser.add_argument("operation", choices=["put", "get", "delete", "increment", "push", "health"])
    parser.add_argument("ports", type=int, nargs="+", help="on this machine; the connections take them in turn")
    parser.add_argument("--connections", type=int, default=1)
    parser.add_argument("--depth", type=int, default=1, help="requests in flight on each connection")
    parser.add_argument("--bytes", type=int, default=100, help="of a value")
    parser.add_argument("--keys", type=int, default=10_000)
    parser.add_argument("--prefix", default="key-")
    parser.add_argument("--fill", action="store_true", help="ask for each key once, and end")
    parser.add_argument("--warmup", type=float, default=0, help="seconds that are not measured")
    parser.add_argument("--seconds", type=float, default=3)
    parser.add_argument("--pause", type=float, default=0, help="seconds between a response and the next request")
    parser.add_argument("--login", nargs=2, type=Path, metavar=("CA", "TOKEN"), help="files for TLS and AUTH")
    parser.add_argument("--pids", type=int, nargs="*", default=[], help="the servers whose processor time counts")
    return parser.parse_args()


def processor_seconds(pids: list[int]) -> float:
    # The clocks of whole processes, as clock_getcpuclockid(3) names them. They include the threads that have ended.
    return sum(clock_gettime(~pid << 3 | 2) for pid in pids)


class Connection:
    def __init__(self, port: int, options: argparse.Namespace, value: bytes) -> None:
        self.port = port
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if options.login:
            context = ssl.create_default_context(cafile=options.login[0])
            self.socket = context.wrap_socket(self.socket, server_hostname="127.0.0.1")
            self.socket.sendall(b"AUTH %b\r\n" % options.login[1].read_bytes().strip())
            if self.socket.recv(4096) != b"+OK\r\n":
                raise SystemExit("the token is refused")
        self.socket.setblocking(False)
        self.protocol = PROTOCOLS[options.protocol](options.operation, value)
        # When each request without a response was sent.
        self.sent: dict[int, float] = {}
        self.asked = 0
        self.resumes_at = 0.0
        self.is_blocked = False


class Load:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options, self.value = options, os.urandom(options.bytes)
        self.prefix: bytes = options.prefix.encode()
        self.poller = select.epoll()
        self.connections: dict[int, Connection] = {}
        # When to go on with a connection, and when to open one to a port (with the descriptor -1).
        self.timers: list[tuple[float, int, int]] = []
        self.counts: Counter[str] = Counter()
        self.latencies: list[float] = []
        self.filled = 0
        self.is_ending = False

    def open(self, port: int) -> Connection:
        connection = Connection(port, self.options, self.value)
        self.connections[connection.socket.fileno()] = connection
        self.poller.register(connection.socket, select.EPOLLIN)
        return connection

    def replace(self, connection: Connection) -> None:
        self.counts["unknown"] += len(connection.sent)
        del self.connections[connection.socket.fileno()]
        connection.socket.close()
        heapq.heappush(self.timers, (max(connection.resumes_at, monotonic() + 0.01), -1, connection.port))

    def send(self, connection: Connection, now: float) -> None:
        options, output = self.options, connection.protocol.output
        while len(connection.sent) < options.depth and connection.resumes_at <= now and not self.is_ending:
            key = self.filled if options.fill else int(random.random() * options.keys)
            connection.protocol.ask(connection.asked, b"%b%08d" % (self.prefix, key))
            connection.sent[connection.asked] = now
            connection.asked += 1
            self.filled += 1
            self.is_ending = options.fill and self.filled == options.keys
        try:
            if output:
                del output[: connection.socket.send(output)]
        except (BlockingIOError, ssl.SSLWantWriteError):
            pass
        except OSError:
            # The response may still be read, and the end of the connection will be.
            output.clear()
        if connection.is_blocked != bool(output):
            connection.is_blocked = bool(output)
            self.poller.modify(connection.socket, select.EPOLLIN | (select.EPOLLOUT if output else 0))

    def receive(self, connection: Connection) -> None:
        try:
            received = connection.socket.recv(1 << 16)
        except (BlockingIOError, ssl.SSLWantReadError):
            return self.send(connection, monotonic())
        except OSError:
            received = b""
        connection.protocol.input += received
        now, pause = monotonic(), 0.0
        for number, kind, retry_after in connection.protocol.outcomes():
            latency = now - connection.sent.pop(number)
            self.counts[kind] += 1
            if kind == "done":
                self.latencies.append(latency)
            pause = max(pause, retry_after, self.options.pause)
        if pause:
            connection.resumes_at = now + pause
            heapq.heappush(self.timers, (now + pause, connection.socket.fileno(), 0))
        if not received or connection.protocol.must_reconnect:
            return self.replace(connection)
        self.send(connection, now)

    def run(self, seconds: float) -> None:
        """Runs for a time, or until the load is ending and has all its responses."""
        end = monotonic() + seconds
        while (now := monotonic()) < end:
            if self.is_ending and not any(connection.sent for connection in self.connections.values()):
                return
            while self.timers and self.timers[0][0] <= now:
                _, descriptor, port = heapq.heappop(self.timers)
                if connection := self.open(port) if port else self.connections.get(descriptor):
                    self.send(connection, now)
            wait = min(end, self.timers[0][0] if self.timers else end) - now
            for descriptor, events in self.poller.poll(max(wait, 0)):
                if events == select.EPOLLOUT:
                    self.send(self.connections[descriptor], now)
                else:
                    self.receive(self.connections[descriptor])

    def fill(self) -> None:
        """Runs for as long as requests succeed."""
        done = -1
        while self.counts["done"] > done:
            done = self.counts["done"]
            self.run(PATIENCE)

    def measure(self) -> dict[str, float]:
        options = self.options
        for index in range(options.connections):
            self.open(options.ports[index % len(options.ports)])
        for connection in self.connections.values():
            self.send(connection, monotonic())
        self.run(options.warmup)
        self.counts["done"], self.latencies = 0, []
        began, processor = monotonic(), processor_seconds(options.pids)
        if options.fill:
            self.fill()
        else:
            self.run(options.seconds)
        seconds, processor = monotonic() - began, processor_seconds(options.pids) - processor
        done, latencies = self.counts["done"], sorted(self.latencies) or [PATIENCE]
        self.is_ending = True
        self.run(PATIENCE)
        return {
            "done": done,
            "refused": self.counts["refused"],
            "unknown": self.counts["unknown"] + sum(len(connection.sent) for connection in self.connections.values()),
            "perSecond": done / seconds,
            "microseconds": processor * 1e6 / max(done, 1),
            "p50": latencies[len(latencies) // 2] * 1000,
            "p99": latencies[len(latencies) * 99 // 100] * 1000,
        }


if __name__ == "__main__":
    print(json.dumps(Load(read_options()).measure()))
