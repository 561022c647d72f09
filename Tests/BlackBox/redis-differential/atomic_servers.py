"""Plays episodes at Redis and at the nodes, and finds the first difference in replies, events or contents."""

import socket
import time
from contextlib import suppress
from dataclasses import dataclass
from itertools import groupby
from threading import Thread

from atomic_generator import CURSOR, OWN_KEYS, SCRIPTS, Episode
from atomic_rules import agree, text, whole_scan
from compare import Reply
from generator import Command

#: A write of this key marks the end of an episode's events.
MARKER = b"end-of-episode"
SCRIPT_NAMES = {source.encode(): name for name, source in SCRIPTS.items()}
READS = {
    b"string": b"GET key",
    b"list": b"LRANGE key 0 -1",
    b"hash": b"HGETALL key",
    b"set": b"SMEMBERS key",
    b"zset": b"ZRANGE key 0 -1 WITHSCORES",
    b"stream": b"XINFO STREAM key FULL COUNT 0",
    b"none": b"TYPE key",
}


def is_missing(reply):
    return reply.head.startswith(b"(the ")


class Connection:
    def __init__(self, port, patience):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=patience)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.stream = self.socket.makefile("rb")

    def send(self, commands):
        def write():
            # The missing reply reports the failure.
            with suppress(OSError):
                self.socket.sendall(data)

        # A server may stop reading until its replies are read.
        if len(data := b"".join(map(bytes, commands))) > 16_000:
            Thread(target=write, daemon=True).start()
        else:
            write()

    def read(self):
        try:
            return Reply.read(self.stream)
        except (OSError, ValueError) as error:
            return Reply(f"(the reply cannot be read: {error})".encode(), [])

    def call(self, *arguments):
        self.send([Command.of(*arguments)])
        return self.read()

    def scan(self, command):
        cursor, pages = b"0", []
        while len(pages) < 10_000:
            reply = self.call(*(cursor if each == CURSOR else each for each in command.arguments))
            if [each.head[:1] for each in (reply, *reply.elements)] != [b"*", b"$", b"*"]:
                return reply
            pages.append(reply.elements[1].elements)
            if (cursor := text(reply.elements[0])) == b"0":
                return whole_scan(command.name, pages)
        return Reply(b"(the iteration does not end)", [])

    def close(self):
        self.stream.close()
        self.socket.close()


class Server:
    """Redis, or the nodes of a cluster."""

    def __init__(self, ports, patience):
        self.ports, self.patience = ports, patience
        self.connections, self.subscriber, self.events = {}, None, None

    def connection(self, node=0, protocol=2, database=0, client=""):
        port = self.ports[(node + bool(client)) % len(self.ports)]
        if (name := (port, protocol, database, client)) not in self.connections:
            self.connections[name] = Connection(port, self.patience)
            self.connections[name].call(b"HELLO", b"%d" % protocol)
            self.connections[name].call(b"SELECT", b"%d" % database)
        return self.connections[name]

    def disconnect(self):
        while self.connections:
            self.connections.popitem()[1].close()

    def reset(self, events):
        if (reply := self.connection().call(b"FLUSHALL")).head != b"+OK\r\n":
            raise ConnectionError(f"FLUSHALL at port {self.ports[0]} has failed: {reply.head}")
        if events != self.events:
            for node in range(len(self.ports)):
                self.connection(node).call(b"CONFIG", b"SET", b"notify-keyspace-events", events)
        if self.subscriber:
            self.subscriber.close()
        self.events, self.subscriber = events, Connection(self.ports[-1], self.patience) if events else None
        if self.subscriber:
            self.subscriber.call(b"PSUBSCRIBE", b"__key*")

    def play(self, episode):
        """Returns the replies. The commands that one client sends in a row are a pipeline."""
        replies, waiting = [], {}
        for (client, is_scan), steps in groupby(episode.steps, lambda step: (step[0], CURSOR in step[1].arguments)):
            commands = [command for _, command in steps]
            connection = self.connection(episode.node, episode.protocol, episode.database, client)
            if is_scan:
                replies += map(connection.scan, commands)
                continue
            connection.send(commands)
            if client == "waiting":
                waiting[len(replies)] = connection
                # This only makes it likely that the command has to wait.
                time.sleep(0.02)
            else:
                replies += [connection.read() for _ in commands]
        for index, connection in waiting.items():
            replies.insert(index, connection.read())
        return replies

    def new_events(self, database):
        self.connection(database=database).call(b"APPEND", MARKER, b"")
        events, marks = [], sum(flag in self.events for flag in b"KE")
        while marks:
            if is_missing(event := self.subscriber.read()):
                return event
            line = b" ".join(map(text, event.elements[2:]))
            if MARKER not in line:
                events.append(Reply(line + b", ", []))
            elif b"append" in line:
                marks -= 1
        return Reply(b"", events)


@dataclass
class Difference:
    #: What differs, such as "LPOS" or "events of RENAME". A report has one example for each.
    subject: str
    command: Command | None
    ours: Reply
    theirs: Reply


class Pair:
    def __init__(self, redis_port, node_ports, patience):
        self.nodes, self.redis = Server(node_ports, patience), Server([redis_port], patience)

    def reset(self, events):
        for server in (self.nodes, self.redis):
            server.reset(events)

    def play(self, episode):
        """Returns the first difference, or None."""
        found = self.compare_replies(episode)
        if found:
            # A connection may be left blocked, or in a transaction.
            self.nodes.disconnect()
            self.redis.disconnect()
        names = {command.name for _, command in episode.steps} or {"a round"}
        name = min(names) if len(names) == 1 else "several commands"
        if self.redis.events:
            ours, theirs = (server.new_events(episode.database) for server in (self.nodes, self.redis))
            if is_missing(ours):
                return Difference("events", None, ours, theirs)
            if ours != theirs:
                found = found or Difference(f"events of {name}", None, ours, theirs)
        if not found and (found := self.compare_contents(episode.audited, episode)):
            found.subject = f"effect of {name}"
        return found

    def compare_replies(self, episode):
        queued = []
        for (_, command), *both in zip(episode.steps, self.nodes.play(episode), self.redis.play(episode), strict=True):
            ours, theirs = both
            results = [(command, ours, theirs)]
            if command.name == "EXEC" and ours.head == theirs.head:
                results = zip(queued, ours.elements, theirs.elements, strict=False)
            for result in results:
                if not agree(*result):
                    return Difference(subject(*result), *result)
            if theirs.head == b"+QUEUED\r\n":
                queued.append(command)
        return None

    def compare_contents(self, keys, episode):
        steps = []
        for key in keys:
            kind = text(self.redis.connection(database=episode.database).call(b"TYPE", key))
            read = b"PFCOUNT key" if key in OWN_KEYS["hll"] and kind == b"string" else READS[kind]
            for line in (read, b"PEXPIRETIME key"):
                steps.append(("", Command.of(*(key if word == b"key" else word for word in line.split()))))
        return self.compare_replies(Episode(steps, episode.node + 1, 2, episode.database))


def subject(command, ours, theirs):
    name = command.name
    if name.startswith("EVAL") and len(command.arguments) > 1:
        name = "script " + SCRIPT_NAMES.get(command.arguments[1], "of scripts.lua")
    elif name in ("XINFO", "XGROUP") and command.arguments[0].upper() == name.encode():
        name = b" ".join(command.arguments[:2]).decode().upper()
    # The wording of an error must not hide a wrong result.
    return f"{name} (error)" if ours.head[:1] == theirs.head[:1] == b"-" else name
