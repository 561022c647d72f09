"""events.py redis|etcd RATE SECONDS EVERY STREAM_PORT PUT_PORT…: times puts and their events, and prints JSON.

Puts of new keys start on schedule, and their latency counts from there. One in EVERY has the prefix of the stream,
which another process reads. An event that arrives before its acknowledgement counts as 0 ms.
"""

import json
import multiprocessing
import os
import re
import selectors
import sys
from argparse import Namespace
from base64 import b64decode, b64encode
from contextlib import suppress
from http.client import HTTPConnection
from multiprocessing.connection import Connection as Pipe
from time import monotonic

from Benchmarks.lib.load import PATIENCE, Connection

CONNECTIONS, WARMUP_SECONDS = 64, 1


def watch(is_etcd: bool, port: int, prefix: bytes, count: int, pipe: Pipe) -> None:
    """Says when the stream has begun. Then sends the time of the first event of each put, by the put's number."""
    connection = HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
    if is_etcd:
        keys = {"key": b64encode(prefix).decode(), "range_end": b64encode(prefix + b"~").decode()}
        connection.request("POST", "/v3/watch", json.dumps({"create_request": keys}))
    else:
        connection.request("GET", f"/v1/changes?prefix={prefix.decode()}", headers={"Accept": "text/event-stream"})
    response = connection.getresponse()
    if response.status != 200:
        sys.exit(f"the stream is refused: {response.read()!r}")
    response.readline()
    pipe.send(None)
    times: dict[int, float] = {}
    with suppress(TimeoutError):
        while len(times) < count and (line := response.readline()):
            now = monotonic()
            for key in re.findall(rb'"key":"([^"]*)"', line):
                times.setdefault(int((b64decode(key) if is_etcd else key).rpartition(b"/")[2]), now)
    pipe.send(times)


def put(protocol: str, ports: list[int], keys: list[bytes], rate: int) -> tuple[float, dict[int, float]]:
    """Returns the time at which the first put was due, and that of each acknowledgement by the put's number."""
    options, value = Namespace(login=None, protocol=protocol, operation="put"), os.urandom(100)
    connections = [Connection(ports[index % len(ports)], options, value) for index in range(CONNECTIONS)]
    # The timeouts of epoll are whole milliseconds, which would delay the puts.
    selector = selectors.SelectSelector()
    for index, connection in enumerate(connections):
        connection.socket.settimeout(PATIENCE)
        selector.register(connection.socket, selectors.EVENT_READ, index)
    acknowledged: dict[int, float] = {}
    began, sent, answered = monotonic(), 0, 0
    while answered < len(keys) and (now := monotonic()) < began + len(keys) / rate + PATIENCE:
        while sent < len(keys) and began + sent / rate <= now:
            connection = connections[sent % CONNECTIONS]
            connection.protocol.ask(sent // CONNECTIONS, keys[sent])
            connection.socket.sendall(connection.protocol.output)
            connection.protocol.output.clear()
            sent += 1
        for entry, _ in selector.select(began + sent / rate - monotonic() if sent < len(keys) else 1):
            connection = connections[entry.data]
            if not (received := connection.socket.recv(1 << 16)):
                sys.exit("a server has closed its connection")
            connection.protocol.input += received
            for number, kind, _ in connection.protocol.outcomes():
                answered += 1
                if kind == "done":
                    acknowledged[number * CONNECTIONS + entry.data] = monotonic()
    return began, acknowledged


def percentiles(seconds: list[float]) -> list[float]:
    ordered = sorted(seconds) or [PATIENCE]
    return [max(ordered[len(ordered) * percent // 100], 0) * 1000 for percent in (50, 99)]


def main() -> None:
    protocol = sys.argv[1]
    rate, seconds, every, stream_port, *ports = map(int, sys.argv[2:])
    numbers, prefix = range(rate * (WARMUP_SECONDS + seconds)), b"watched-%d/" % every
    keys = [b"%b%d" % (b"other/" if number % every else prefix, number) for number in numbers]
    pipe, other_end = multiprocessing.Pipe(duplex=False)
    arguments = (protocol == "etcd", stream_port, prefix, len(numbers[::every]), other_end)
    multiprocessing.Process(target=watch, args=arguments, daemon=True).start()
    other_end.close()
    pipe.recv()
    began, acknowledged = put(protocol, ports, keys, rate)
    events: dict[int, float] = pipe.recv()
    measured = {number: time for number, time in acknowledged.items() if number >= rate * WARMUP_SECONDS}
    figures = {
        "put": percentiles([time - began - number / rate for number, time in measured.items()]),
        "event": percentiles([events[number] - time for number, time in measured.items() if number in events]),
        "failed": len(keys) - len(acknowledged),
        "missed": sum(number % every == 0 and number not in events for number in acknowledged),
    }
    print(json.dumps(figures))


if __name__ == "__main__":
    main()
