"""A load on one Redis collection, which keeps its size. Prints its figures as JSON, once the servers are idle again."""

import argparse
import hashlib
import json
import random
import re
import time
from collections import deque
from collections.abc import Iterator
from itertools import count
from pathlib import Path

from load import PATIENCE, Load, processor_seconds
from protocols import PROTOCOLS, Outcome, Protocol

BYTES = 100
# The elements that one command adds while a collection is filled, and that one adds or removes to keep its size.
FILLING, BALANCING = 100, 50
CONFIRMATIONS = {"redis": [], "waitaof": [b"WAITAOF", b"1", b"1", b"5000"], "wait": [b"WAIT", b"1", b"5000"]}
ADD_ENTRIES = b"for _, value in ipairs(ARGV) do redis.call('XADD', KEYS[1], '*', 'job', value) end return 1"
TYPES = ("list", "hash", "zset", "stream")
WITHOUT_DATA = {
    "blocked": b"BLPOP a b 1, BZPOPMIN c 1, BLMOVE a b LEFT RIGHT 1, XREADGROUP GROUP g c BLOCK 1000 STREAMS empty >",
    "polling": b"LPOP a, ZPOPMIN c, RPOPLPUSH a b, ZRANGEBYSCORE c 0 1, XREADGROUP GROUP g c STREAMS empty >",
}
NOTHING = (b"$-1\r\n", b"*-1\r\n", b"*0\r\n")


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("confirmation", choices=CONFIRMATIONS, help="how a write waits for a replica")
    parser.add_argument("operation", help="a load of Benchmarks/Queues/run, a type to fill, idle, blocked or polling")
    parser.add_argument("ports", type=int, nargs="+")
    parser.add_argument("--size", type=int, default=FILLING, help=f"a multiple of {FILLING}")
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--idle", type=float, default=0, help="the share of a core that the idle servers use")
    parser.add_argument("--pids", type=int, nargs="*", default=[], help="the servers")
    parser.set_defaults(protocol="queue", depth=1, bytes=0, prefix="", pause=0, login=None)
    options = parser.parse_args()
    options.fill = options.operation in TYPES
    options.keys = options.size // FILLING if options.fill else options.size
    return options


def addition(kind: str, key: bytes, first: int, amount: int) -> list[bytes]:
    """Returns a command that adds or replaces the elements with these numbers."""
    numbers = range(first, first + amount)
    if kind == "hash":
        return [b"HSET", key, *(word for each in numbers for word in (name(each, 16), random.randbytes(BYTES)))]
    if kind == "zset":
        pairs = ((b"%d" % random.getrandbits(40), name(each, BYTES)) for each in numbers)
        return [b"ZADD", key, *(word for pair in pairs for word in pair)]
    verb = [b"RPUSH"] if kind == "list" else [b"EVAL", ADD_ENTRIES, b"1"]
    return [*verb, key, *(random.randbytes(BYTES) for _ in numbers)]


def name(number: int, length: int) -> bytes:
    return hashlib.shake_128(b"%d" % number).digest(length)


def end_of_reply(data: bytearray, start: int = 0) -> int:
    """Returns where a reply ends, or 0 if it is incomplete."""
    if (end := data.find(b"\r\n", start) + 2) < 2:
        return 0
    size = int(data[start + 1 : end]) if data[start] in b"$*" else -1
    if data[start] in b"$" and size >= 0:
        return end + size + 2 if end + size + 2 <= len(data) else 0
    for _ in range(size):
        if not (end := end_of_reply(data, end)):
            break
    return end


class Queue(Protocol):
    """A request is a command, perhaps after one that keeps the size, and before the wait for a replica."""

    options: argparse.Namespace
    requests = count()

    def __init__(self, operation: str, value: bytes) -> None:
        super().__init__(operation, value)
        self.unanswered: deque[bytes] = deque()
        self.is_empty = False

    def commands(self, number: int, element: int) -> list[list[bytes]]:
        size, turn = self.options.size, next(self.requests)
        key, is_due = b"collection-%d" % size, turn % BALANCING == 0
        match self.operation:
            case "RPUSH+LPOP":
                return [[b"LPOP", key] if number % 2 else addition("list", key, 0, 1)]
            case "RPUSH":
                return [[b"LTRIM", key, b"%d" % -size, b"-1"]] * is_due + [addition("list", key, 0, 1)]
            case "LPOP" | "ZPOPMIN":
                kind, pop = "list" if self.operation == "LPOP" else "zset", [self.operation.encode(), key]
                return [addition(kind, key, random.getrandbits(60), BALANCING), pop] if is_due else [pop]
            case "HSET" | "ZADD":
                return [addition("hash" if self.operation == "HSET" else "zset", key, element, 1)]
            case "HGET":
                return [[b"HGET", key, name(element, 16)]]
            case "XADD":
                return [[b"XADD", key, b"MAXLEN", b"%d" % size, b"*", b"job", random.randbytes(BYTES)]]
            case "blocked" | "polling":
                return [random.choice(WITHOUT_DATA[self.operation].split(b",")).split()]
        return [addition(self.operation, key, element * FILLING, FILLING)]

    def ask(self, number: int, key: bytes) -> None:
        is_confirmed = self.operation not in ("HGET", *TYPES, *WITHOUT_DATA)
        confirmation = CONFIRMATIONS[self.options.confirmation] if is_confirmed else []
        self.is_empty = False
        for words in filter(None, [*self.commands(number, int(key)), confirmation]):
            self.output += b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)
            self.unanswered.append(words[0])

    def outcomes(self) -> Iterator[Outcome]:
        while end := end_of_reply(self.input):
            verb, reply = self.unanswered.popleft(), bytes(self.input[:end])
            del self.input[:end]
            if reply.startswith(b"-") or (verb.startswith(b"WAIT") and b":0\r\n" in reply):
                raise SystemExit(f"{verb.decode()} has the reply {reply!r}")
            self.is_empty |= reply in NOTHING and self.operation not in WITHOUT_DATA
            if not self.unanswered:
                # Pops can overtake the command that refills a small collection.
                yield self.next_in_order("refused" if self.is_empty else "done")


def total(pids: list[int], file: str, field: str) -> int:
    return sum(int(re.findall(rf"(?m)^{field}:\s*(\d+)", Path(f"/proc/{pid}/{file}").read_text())[0]) for pid in pids)


def await_rest(options: argparse.Namespace) -> float:
    """Waits until the servers have been about idle for a second, and returns the seconds that this has taken."""
    began, readings = time.monotonic(), [processor_seconds(options.pids)]
    while len(readings) < 5 or readings[-1] - readings[-5] > 2 * options.idle + 0.02:
        if time.monotonic() > began + 300:
            raise SystemExit("the servers are still busy five minutes after the load")
        time.sleep(0.25)
        readings.append(processor_seconds(options.pids))
    return time.monotonic() - began


def send_load(options: argparse.Namespace) -> int:
    """Returns how many requests have succeeded."""
    load = Load(options)
    opened = [load.open(options.ports[index % len(options.ports)]) for index in range(16 if options.fill else 64)]
    for connection in opened:
        load.send(connection, time.monotonic())
    if options.fill:
        load.fill()
    else:
        load.run(options.seconds)
    load.is_ending = True
    load.run(PATIENCE)
    if any(each.sent for each in opened) or load.counts["refused"] * 20 >= load.counts["done"]:
        raise SystemExit(f"requests have had no reply, or have found no element: {dict(load.counts)}")
    return load.counts["done"]


def measure(options: argparse.Namespace) -> dict[str, float]:
    pids, done, rest = options.pids, 0, 0.0
    began, processor, written = time.monotonic(), processor_seconds(pids), total(pids, "io", "write_bytes")
    if options.operation == "idle":
        time.sleep(options.seconds)
    else:
        done, rest = send_load(options), await_rest(options)
    seconds = time.monotonic() - began - rest
    processor = processor_seconds(pids) - processor - rest * options.idle
    return {
        "done": done,
        "perSecond": done / options.seconds,
        "cores": processor / seconds,
        "microseconds": processor * 1e6 / max(done, 1),
        "written": total(pids, "io", "write_bytes") - written,
        "mebibytes": total(pids, "status", "VmRSS") / 1024,
    }


if __name__ == "__main__":
    Queue.options, PROTOCOLS["queue"] = read_options(), Queue
    print(json.dumps(measure(Queue.options)))
