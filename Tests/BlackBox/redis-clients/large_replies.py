"""Asks a node with 256 MiB for much more than that, in many ways. Usage: large_replies.py PORT"""

import socket
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import BinaryIO

address = "127.0.0.1", int(sys.argv[1])


def read(replies: BinaryIO) -> str:
    """Reads a reply, and returns its code if it is an error, and otherwise "ok"."""
    line = replies.readline()
    if not line:
        sys.exit("the node has closed a connection")
    if line.startswith(b"-"):
        return line[1:].split()[0].decode()
    if line.startswith(b"$") and int(line[1:]) >= 0:
        replies.read(int(line[1:]) + 2)
    if line.startswith(b"*"):
        for _ in range(int(line[1:])):
            read(replies)
    return "ok"


def send(commands: list[str]) -> list[str]:
    with socket.create_connection(address, timeout=300) as connection, connection.makefile("rb") as replies:
        connection.sendall("".join(command + "\r\n" for command in commands).encode())
        return [read(replies) for _ in commands]


def expect(commands: list[str], allowed: set[str], connections: int = 1) -> None:
    """Sends commands on several connections at once, with the number of each for #, and checks the codes."""
    pipelines = [[command.replace("#", str(number)) for command in commands] for number in range(connections)]
    with ThreadPoolExecutor(connections) as pool:
        codes = Counter(code for codes in pool.map(send, pipelines) for code in codes)
    if not set(codes) <= allowed:
        sys.exit(f"{connections} times {len(commands)} commands like {commands[-1][:40]!r} have got {codes}")


def transaction(commands: list[str]) -> list[str]:
    return ["MULTI", *commands, "EXEC"]


keys = [f"key{number}" for number in range(18)]
expect([f"SETRANGE {key} 1048575 x" for key in keys] + ["SADD set " + "x" * 30_000], {"ok"})
repetition = "SRANDMEMBER set -400"
busy = {"ok", "TRYAGAIN", "LOADING", "UNCERTAIN"}

expect(["MGET " + " ".join(keys), "SRANDMEMBER set -1000"], {"REFUSED"})
expect([repetition] * 30, {"ok"})
expect([repetition], busy, connections=40)
expect(["MGET " + " ".join(keys[:12])], busy, connections=40)
expect(transaction([f"GET {key}" for key in keys[:12]]), busy, connections=40)
expect(transaction(["SADD set y", "SREM set y", repetition]), busy, connections=40)
expect(["""EVAL "return redis.call('srandmember', KEYS[1], -100)" 1 set"""] * 4, busy | {"REFUSED"}, connections=40)
expect(["SADD set# " + "x" * 30_000], {"ok"}, connections=40)
expect(transaction(["SADD set# y", "SREM set# y", "SRANDMEMBER set# -400"]), busy, connections=40)
expect([f"MGET {' a' * 30_000}"], busy, connections=8)
expect(["MGET " + " ".join(keys[:12])], {"ok"})
