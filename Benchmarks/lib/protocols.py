"""The protocols of load.py. An object encodes the requests of one connection, and reads their outcomes."""

import os
import re
import struct
from collections.abc import Iterator
from typing import NamedTuple

import etcd_wire as grpc


class Outcome(NamedTuple):
    number: int
    # "done", "refused" if it was not applied, or "unknown".
    kind: str
    # The seconds after which the server wants further requests.
    retry_after: float = 0


class Protocol:
    """Requests are numbered from 0. `operation` is put, get or increment."""

    def __init__(self, operation: str, value: bytes) -> None:
        self.operation, self.value = operation, value
        self.input, self.output = bytearray(), bytearray()
        self.answered = 0
        self.must_reconnect = False

    def ask(self, number: int, key: bytes) -> None:
        raise NotImplementedError

    def outcomes(self) -> Iterator[Outcome]:
        raise NotImplementedError

    def next_in_order(self, kind: str, retry_after: float = 0) -> Outcome:
        self.answered += 1
        return Outcome(self.answered - 1, kind, retry_after)


class Redis(Protocol):
    """The operation may also be delete, or push, for which all requests use one list."""

    def ask(self, number: int, key: bytes) -> None:
        if self.operation == "put":
            self.output += b"*3\r\n$3\r\nSET\r\n$%d\r\n%b\r\n$%d\r\n" % (len(key), key, len(self.value))
            self.output += self.value
            self.output += b"\r\n"
        elif self.operation == "push":
            self.output += b"*3\r\n$5\r\nRPUSH\r\n$4\r\nlist\r\n$%d\r\n%b\r\n" % (len(self.value), self.value)
        else:
            name = {"get": b"$3\r\nGET", "delete": b"$3\r\nDEL"}.get(self.operation, b"$4\r\nINCR")
            self.output += b"*2\r\n%b\r\n$%d\r\n%b\r\n" % (name, len(key), key)

    def outcomes(self) -> Iterator[Outcome]:
        while (end := self.input.find(b"\r\n")) >= 0:
            line = bytes(self.input[:end])
            if line[:1] == b"$" and line != b"$-1":
                end += int(line[1:]) + 2
                if len(self.input) < end + 2:
                    return
            del self.input[: end + 2]
            yield from self.judge(line)

    def judge(self, line: bytes) -> Iterator[Outcome]:
        if line.startswith((b"-TRYAGAIN", b"-CLUSTERDOWN")):
            delay = re.search(rb"in (\d+) ms", line)
            yield self.next_in_order("refused", int(delay[1]) / 1000 if delay else 1)
        else:
            # Loads read only keys that exist.
            yield self.next_in_order("unknown" if line[:1] == b"-" or line == b"$-1" else "done")


class FreshRedis(Redis):
    """Each write has a new value, so that compression gains nothing from the others."""

    def ask(self, number: int, key: bytes) -> None:
        self.value = os.urandom(len(self.value))
        super().ask(number, key)


class ReplicatedRedis(Redis):
    """The writes that are sent together are done once WAITAOF finds them synced here and at one replica."""

    WAIT = b"WAITAOF 1 1 5000\r\n"

    def __init__(self, operation: str, value: bytes) -> None:
        super().__init__(operation, value)
        self.unconfirmed: list[bytes] = []
        self.counts: list[bytes] | None = None

    def ask(self, number: int, key: bytes) -> None:
        if self.output.endswith(self.WAIT):
            del self.output[-len(self.WAIT) :]
        super().ask(number, key)
        self.output += self.WAIT

    def judge(self, line: bytes) -> Iterator[Outcome]:
        if line == b"*2":
            self.counts = []
        elif self.counts is None:
            self.unconfirmed.append(line)
        elif not self.counts:
            self.counts.append(line)
        else:
            is_synced = b":0" not in (line, *self.counts)
            replies, self.unconfirmed, self.counts = self.unconfirmed, [], None
            for reply in replies:
                yield from super().judge(reply if is_synced else b"-")


class HTTP(Protocol):
    """The operation may also be health."""

    def ask(self, number: int, key: bytes) -> None:
        if self.operation == "put":
            self.output += b"PUT /v1/kv/%b HTTP/1.1\r\nHost: localhost\r\n" % key
            self.output += b"Content-Length: %d\r\n\r\n" % len(self.value)
            self.output += self.value
        else:
            path = b"/healthz" if self.operation == "health" else b"/v1/kv/" + key
            self.output += b"GET %b HTTP/1.1\r\nHost: localhost\r\n\r\n" % path

    def outcomes(self) -> Iterator[Outcome]:
        while (end := self.input.find(b"\r\n\r\n")) >= 0:
            head = self.input[:end].lower()
            length = re.search(rb"content-length: (\d+)", head)
            end += 4 + (int(length[1]) if length else 0)
            if len(self.input) < end:
                return
            is_unknown = head[9] != ord("2") and b'"unknown"' in self.input[:end]
            del self.input[:end]
            self.must_reconnect = b"connection: close" in head
            if delay := re.search(rb"retry-after: (\d+)", head):
                yield self.next_in_order("unknown" if is_unknown else "refused", int(delay[1]))
            else:
                yield self.next_in_order("done" if head[9] == ord("2") else "unknown")


class RPC(Protocol):
    """Puts and gets with the default options, as WireFormat.md describes them."""

    HELLO, PING, PONG, REQUEST = 1, 3, 4, 16
    ABSENT, FAILED, BUSY = 2, 5, 3

    def __init__(self, operation: str, value: bytes) -> None:
        super().__init__(operation, value)
        self.send(self.HELLO, 0, b"TOYS" + struct.pack(">HHBQ16x", 1, 1, 2, 0) + b"\x08toystore\0")
        self.content = b"\1\0" + grpc.varint(len(value)) + value if operation == "put" else b""

    def send(self, kind: int, number: int, payload: bytes) -> None:
        self.output += struct.pack(">IBBQ", len(payload) + 10, kind, 0, number)
        self.output += payload

    def ask(self, number: int, key: bytes) -> None:
        self.send(self.REQUEST, number, bytes([2 if self.content else 1, 0x20, len(key)]) + key + self.content)

    def outcomes(self) -> Iterator[Outcome]:
        while len(self.input) >= 14 and len(self.input) >= (end := 4 + int.from_bytes(self.input[:4])):
            kind, flags, number = struct.unpack_from(">BBQ", self.input, 4)
            payload = bytes(self.input[14 : min(end, 24)])
            del self.input[:end]
            if kind == self.PING:
                self.send(self.PONG, number, b"")
            elif kind == self.REQUEST and payload[:2] == bytes([self.FAILED, self.BUSY]):
                yield Outcome(number, "refused", grpc.lookup(b"\x08" + payload[2:], 1)[0] / 1000)
            elif kind == self.REQUEST:
                yield Outcome(number, "unknown" if flags & 2 or payload[0] in (self.ABSENT, self.FAILED) else "done")


class Etcd(Protocol):
    """Puts, and linearizable gets."""

    FRAME_BYTES, WINDOW_SETTING = 16_384, 4

    def __init__(self, operation: str, value: bytes) -> None:
        super().__init__(operation, value)
        self.output += grpc.preface()
        # The window with which a stream begins.
        self.window = 65_535
        # By stream: what waits for a larger window, and whether a response has shown success.
        self.unsent: dict[int, bytes] = {}
        self.successes: set[int] = set()

    def ask(self, number: int, key: bytes) -> None:
        stream, is_put = 2 * number + 1, self.operation == "put"
        message = grpc.field(1, key) + (grpc.field(2, self.value) if is_put else b"")
        self.output += grpc.headers(b"Put" if is_put else b"Range", stream)
        self.send(stream, struct.pack(">BI", 0, len(message)) + message, self.window)

    def send(self, stream: int, data: bytes, window: int) -> None:
        while data and window:
            piece = data[: min(window, self.FRAME_BYTES)]
            data, window = data[len(piece) :], window - len(piece)
            self.output += grpc.frame(grpc.DATA, 0 if data else grpc.END_STREAM, stream, piece)
        if data:
            self.unsent[stream] = data

    def follow_settings(self, payload: bytes) -> None:
        for setting, window in struct.iter_unpack(">HI", payload):
            if setting == self.WINDOW_SETTING and window > self.window:
                for stream in list(self.unsent):
                    self.send(stream, self.unsent.pop(stream), window - self.window)
                self.window = window

    def outcomes(self) -> Iterator[Outcome]:
        while len(self.input) >= 9 and len(self.input) >= (end := 9 + int.from_bytes(self.input[:3])):
            kind, flags, stream = struct.unpack_from(">BBI", self.input, 3)
            payload = bytes(self.input[9:end])
            del self.input[:end]
            if kind in (grpc.SETTINGS, grpc.PING) and not flags & grpc.ACKNOWLEDGED:
                self.output += grpc.frame(kind, grpc.ACKNOWLEDGED, 0, payload if kind == grpc.PING else b"")
                self.follow_settings(payload if kind == grpc.SETTINGS else b"")
            elif kind == grpc.WINDOW_UPDATE:
                self.send(stream, self.unsent.pop(stream, b""), int.from_bytes(payload))
            elif kind == grpc.DATA and (self.operation == "put" or len(payload) > min(len(self.value), 1000)):
                self.successes.add(stream)
            elif kind == grpc.RESET or (kind == grpc.HEADERS and flags & grpc.END_STREAM):
                yield Outcome(stream // 2, "done" if stream in self.successes else "unknown")
                self.successes.discard(stream)


PROTOCOLS: dict[str, type[Protocol]] = {
    "redis": Redis,
    "redis-fresh": FreshRedis,
    "waitaof": ReplicatedRedis,
    "http": HTTP,
    "rpc": RPC,
    "etcd": Etcd,
}
