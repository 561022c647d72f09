"""etcd_increments.py KEY CONNECTIONS SECONDS TIMEOUT PORT…: increments a key of etcd, and prints the figures as JSON.

Each connection has one transaction in flight: it writes the next number if the key's revision is the one that it
knows, and otherwise reads the key. So a retry needs no further request. A transaction is given up after TIMEOUT
seconds.
"""

import json
import selectors
import socket
import struct
import sys
from itertools import pairwise
from time import monotonic, process_time

import etcd_wire
from etcd_wire import ACKNOWLEDGED, DATA, END_STREAM, HEADERS, PING, RESET, SETTINGS, field, frame, lookup


class Connection:
    """A connection to one member, with what it last knew of the key."""

    def __init__(self, port: int, key: bytes) -> None:
        self.key = key
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=10)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.output = etcd_wire.preface()
        self.input = self.response = b""
        self.stream, self.sent = -1, 0.0
        self.revision = self.number = self.unknown = 0

    def send(self) -> None:
        """Begins a transaction (`TxnRequest` in etcd's rpc.proto)."""
        is_unchanged = field(2, 2) + field(3, self.key) + field(6, self.revision)
        write = field(2, field(1, self.key) + field(2, b"%d" % (self.number + 1)))
        read = field(1, field(1, self.key))
        message = field(1, is_unchanged) + field(2, write) + field(3, read)
        self.stream += 2
        self.output += etcd_wire.headers(b"Txn", self.stream)
        self.output += frame(DATA, END_STREAM, self.stream, struct.pack(">BI", 0, len(message)) + message)
        self.socket.sendall(self.output)
        self.output, self.response, self.sent = b"", b"", monotonic()

    def receive(self) -> bool:
        """Reads what has arrived. Returns whether the transaction has ended."""
        received = self.socket.recv(1 << 16)
        if not received:
            raise ConnectionResetError
        self.input += received
        has_ended = False
        while len(self.input) >= 9 and len(self.input) >= (end := 9 + int.from_bytes(self.input[:3])):
            kind, flags, stream = struct.unpack_from(">BBI", self.input, 3)
            payload, self.input = self.input[9:end], self.input[end:]
            if kind in (SETTINGS, PING) and not flags & ACKNOWLEDGED:
                self.output += frame(kind, ACKNOWLEDGED, 0, payload if kind == PING else b"")
            elif stream == self.stream:
                self.response += payload if kind == DATA else b""
                has_ended |= kind == RESET or (kind in (DATA, HEADERS) and bool(flags & END_STREAM))
        return has_ended

    def conclude(self) -> bool:
        """Learns from the response, or from the lack of one. Returns whether the transaction has written."""
        message = self.response[5:]
        if not message:
            self.unknown += 1
        elif lookup(message, 2)[0]:
            self.revision, self.number = lookup(message, 1, 3)[0], self.number + 1
            return True
        else:
            pair = lookup(message, 3, 1, 2)[1]
            self.revision, self.number = lookup(pair, 3)[0], int(lookup(pair, 5)[1] or b"0")
        return False


def read_number(port: int, key: bytes) -> int:
    connection = Connection(port, key)
    connection.revision = 1 << 62
    connection.send()
    while not connection.receive():
        pass
    connection.conclude()
    if connection.unknown:
        sys.exit("etcd does not answer the final read")
    return connection.number


def measure(key: bytes, count: int, seconds: float, timeout: float, ports: list[int]) -> dict[str, float]:
    connections = [Connection(ports[index % len(ports)], key) for index in range(count)]
    busy = selectors.DefaultSelector()
    for connection in connections:
        busy.register(connection.socket, selectors.EVENT_READ, connection)
        connection.send()
    began, processor = monotonic(), process_time()
    end, next_look, answering_port = began + seconds, began, ports[0]
    successes: list[float] = []
    transactions = 0
    while busy.get_map():
        ready = {entry.data for entry, _ in busy.select(0.01)}
        now, late = monotonic(), set()
        if now >= next_look:
            next_look = now + 0.01
            late = {entry.data for entry in busy.get_map().values() if entry.data.sent + timeout < now}
        for connection in ready | late:
            try:
                if not (connection in ready and connection.receive()) and connection not in late:
                    continue
                transactions += 1
                if connection.conclude():
                    successes.append(now)
                    answering_port = connection.socket.getpeername()[1]
                if now < end:
                    connection.send()
                    continue
            except OSError:
                # Like that of a killed Toystore node, the connection stays closed.
                connection.unknown += 1
            busy.unregister(connection.socket)
    times = [began, *(time for time in successes if time < end), end]
    return {
        "perSecond": (len(times) - 2) / seconds,
        "transactionsPerIncrement": transactions / max(len(successes), 1),
        "clientCores": (process_time() - processor) / seconds,
        "gap": max(later - earlier for earlier, later in pairwise(times)) * 1000,
        "done": len(successes),
        "unknown": sum(connection.unknown for connection in connections),
        "mostUnknown": max(connection.unknown for connection in connections),
        "final": read_number(answering_port, key),
    }


if __name__ == "__main__":
    name, count, seconds, timeout, *ports = sys.argv[1:]
    print(json.dumps(measure(name.encode(), int(count), float(seconds), float(timeout), list(map(int, ports)))))
