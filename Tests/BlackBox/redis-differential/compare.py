"""Sends the same random commands to Redis and to the nodes of a cluster, and compares the bytes of the replies.

Usage: compare.py SEED COUNT REDIS_PORT NODE_PORT…

It empties the servers, and sends pipelines, each over a new connection to the next node. `DIFFERENCES` has all that may
differ. The nodes need `--redis-multi per-key`.
"""

import socket
import sys
from dataclasses import dataclass
from itertools import chain, cycle
from random import Random

from generator import YEAR_2100, Command, Generator


@dataclass(order=True)
class Reply:
    #: The bytes of the reply, without those of its elements.
    head: bytes
    elements: list

    @classmethod
    def read(cls, stream):
        head = stream.readline()
        if not head:
            return cls(b"(the connection is closed)", [])
        size = int(head[1:]) if head[0] in b"$=*~%>" else -1
        if head[0] in b"$=":
            return cls(head + stream.read(size + 2) if size >= 0 else head, [])
        return cls(head, [cls.read(stream) for _ in range(size * 2 if head[0] in b"%" else size)])

    def __bytes__(self):
        return self.head + b"".join(map(bytes, self.elements))


def in_any_order(width):
    """Accepts the same elements, or groups of `width` elements, in another order."""

    def groups(reply):
        return sorted(reply.elements[start : start + width] for start in range(0, len(reply.elements), width))

    return lambda ours, theirs: ours.head == theirs.head and groups(ours) == groups(theirs)


def page(accepts):
    """Applies a rule to the elements of a scan that ends with its first page."""
    return lambda ours, theirs: (
        len(ours.elements) == len(theirs.elements) == 2
        and ours.elements[0] == theirs.elements[0]
        and accepts(ours.elements[1], theirs.elements[1])
    )


def same_shape(ours, theirs):
    """Accepts other strings and numbers, but not other errors, nulls, types or lengths of arrays."""
    if theirs.head[0] in b"$=:," and b"$-1\r\n" not in (ours.head, theirs.head):
        return ours.head[0] == theirs.head[0]
    return ours.head == theirs.head and all(map(same_shape, ours.elements, theirs.elements))


def about_then(units_per_second, exact_from=float("inf")):
    """Accepts a time that is up to ten minutes off, because the servers get a command at different moments."""

    def accepts(ours, theirs):
        if not ours.head[:1] == theirs.head[:1] == b":":
            return False
        our_time, their_time = (int(reply.head[1:]) / units_per_second for reply in (ours, theirs))
        return our_time > 0 and 0 < their_time < exact_from and abs(our_time - their_time) < 600

    return accepts


DIFFERENCES = {
    # The order of unordered collections.
    **dict.fromkeys(["SMEMBERS", "HKEYS", "HVALS", "KEYS"], in_any_order(1)),
    "HGETALL": in_any_order(2),
    **dict.fromkeys(["SCAN", "SSCAN"], page(in_any_order(1))),
    **dict.fromkeys(["HSCAN", "ZSCAN"], page(in_any_order(2))),
    # Random choices.
    **dict.fromkeys(["SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER", "RANDOMKEY"], same_shape),
    # Time.
    "TTL": about_then(1),
    "PTTL": about_then(1000),
    "EXPIRETIME": about_then(1, exact_from=YEAR_2100),
    "PEXPIRETIME": about_then(1000, exact_from=YEAR_2100),
    # What a server says about itself.
    "SETRANGE": lambda ours, theirs: (
        ours.head.startswith(b"-REFUSED string exceeds maximum")
        and theirs.head.startswith(b"-ERR string exceeds maximum")
    ),
    **dict.fromkeys(["TIME", "INFO", "HELLO", "COMMAND"], same_shape),
    # Redis still has a size for a key that has expired, until it gets around to removing it.
    "MEMORY": lambda ours, theirs: (
        same_shape(ours, theirs) or (ours.head in (b"_\r\n", b"$-1\r\n") and theirs.head.startswith(b":"))
    ),
}
#: What a single Redis 7.0 does not have, or what would end the connection. redis.sh checks these.
NOT_COMPARED = {"DELIFEQ", "TOY.SIBLINGS", "CLUSTER", "READONLY", "READWRITE", "QUIT"}
#: A value has many valid payloads. redis-import.sh checks these.
NOT_COMPARED |= {"DUMP", "RESTORE", "RESTORE-ASKING"}
CONTEXT = {"HELLO", "RESET", "SELECT", "FLUSHDB", "FLUSHALL", "MULTI", "EXEC", "DISCARD"}


def send(port, commands):
    """Sends a pipeline over a new connection, and returns the stream of its replies."""
    with socket.create_connection(("127.0.0.1", port), timeout=120) as connection:
        connection.sendall(b"".join(map(bytes, commands)))
        return connection.makefile("rb")


def agree(name, ours, theirs):
    return ours == theirs or (name in DIFFERENCES and DIFFERENCES[name](ours, theirs))


def differences(commands, node_port, redis_port):
    """Sends a pipeline to both servers. Yields the index and the replies of each command whose replies differ."""
    queued = []
    with send(node_port, commands) as node, send(redis_port, commands) as redis:
        for index, command in enumerate(commands):
            ours, theirs = Reply.read(node), Reply.read(redis)
            if command.name == "EXEC" and ours.head == theirs.head:
                is_same = all(map(agree, queued, ours.elements, theirs.elements))
            else:
                is_same = agree(command.name, ours, theirs)
            if not is_same:
                yield index, ours, theirs
            queued = [*queued, command.name] if theirs.head == b"+QUEUED\r\n" else queued
            queued = [] if command.name in ("EXEC", "DISCARD") else queued


def pipelines(random):
    generator, databases = Generator(random), [b"0", b"0", b"0", b"1"]
    while True:
        opening = [Command.of(b"HELLO", random.choice([b"2", b"3"])), Command.of(b"SELECT", random.choice(databases))]
        yield opening + [command for _ in range(150) for command in generator.episode()]


def story(commands):
    """Returns the last command, and the last ones before it that have its key or change the connection."""
    keys = next((each.keys for each in reversed(commands) if each.keys), set())
    related = []
    for each in commands[:-1]:
        if each.name in ("EXEC", "DISCARD") and related and related[-1].name == "MULTI":
            related.pop()
        elif keys & each.keys or each.name in CONTEXT:
            related.append(each)
    return "\n".join(map(str, related[-20:] + commands[-1:]))


def each_once(names, random):
    """Returns a pipeline that has all of these commands, so that even a short run sends the rare ones."""
    generator, missing, commands = Generator(random), set(names), []
    for _ in range(100_000):
        episode = generator.episode()
        if found := missing & {command.arguments[0].decode() for command in episode}:
            commands += episode
            missing -= found
        if not missing:
            return [Command.of(b"FLUSHALL"), *commands]
    sys.exit(f"These commands are offered, but never sent. Add them to commands.txt: {sorted(missing)}")


def main(seed, total, redis_port, *node_ports):
    with send(node_ports[0], [Command.of(b"COMMAND", b"LIST")]) as stream:
        offered = {name.head.split()[1].decode().upper() for name in Reply.read(stream).elements} - NOT_COMPARED
    random, nodes, sent = Random(seed), cycle(node_ports), []
    for commands in chain([each_once(offered, random)], pipelines(random)):
        for index, ours, theirs in differences(commands, next(nodes), redis_port):
            sys.exit(
                f"{story(sent[-1000:] + commands[: index + 1])}\nWith seed {seed}, the last of these commands, number "
                f"{len(sent) + index}, has different replies:\n"
                f"  node:  {bytes(ours)!r:.2000}\n  Redis: {bytes(theirs)!r:.2000}"
            )
        sent += commands
        if len(sent) >= total:
            print(f"{len(sent)} random commands of {len(offered)} kinds have the replies of Redis")
            return


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
