"""The requests of table_load.py as prepared statements, in PostgreSQL's wire protocol."""

import struct
import time
from collections.abc import Iterator
from socket import create_connection, socket

from protocols import Outcome
from table_protocol import ITEMS_READ, PAGE, Table

PUT = "INSERT INTO {} VALUES ($1, $2, $3, $4) ON CONFLICT (p, s) DO UPDATE SET g = $3, value = $4, n = 0"
ADD = "UPDATE {} SET n = n + 1 WHERE p = $1 AND s = $2"
STATEMENTS = {
    "GetItem": "SELECT * FROM {} WHERE p = $1 AND s = $2",
    "Query": f"SELECT * FROM {{}} WHERE p = $1 AND s >= $2 ORDER BY s LIMIT {PAGE}",
    "PutItem": PUT,
    "BatchWriteItem": PUT,
    "UpdateItem": ADD,
    "TransactWriteItems": ADD,
}
READY = b"Z\0\0\0\5I"


def message(kind: bytes, body: bytes = b"") -> bytes:
    return kind + struct.pack(">I", len(body) + 4) + body


def bodies(reply: bytearray, kind: bytes) -> Iterator[bytes]:
    """Yields the messages of one kind, and ends the program at an error."""
    start = 0
    while start < len(reply):
        end = start + 1 + int.from_bytes(reply[start + 1 : start + 5])
        if reply[start] in b"E":
            raise SystemExit(f"PostgreSQL has the error {bytes(reply[start + 5 : end])!r}")
        if reply[start] in kind:
            yield bytes(reply[start + 5 : end])
        start = end


class Session:
    """A connection that waits for each reply."""

    def __init__(self, server: socket) -> None:
        self.server = server
        server.settimeout(600)
        self.exchange(message(b"", b"\0\3\0\0user\0postgres\0\0"))

    def exchange(self, request: bytes) -> bytearray:
        self.server.sendall(request)
        reply = bytearray()
        while not reply.endswith(READY):
            if not (received := self.server.recv(1 << 16)):
                raise SystemExit(f"PostgreSQL has closed a connection after {bytes(reply)!r}")
            reply += received
        return reply

    def execute(self, statement: str) -> list[str]:
        """Returns the rows, which must have one column."""
        return [row[6:].decode() for row in bodies(self.exchange(message(b"Q", statement.encode() + b"\0")), b"D")]


def prepare(server: socket, operation: str, table: str) -> None:
    """Makes a new connection like one from a pool, whose process has mapped the table's buffers."""
    session = Session(server)
    session.execute(f"SELECT count(g) FROM {table}")
    session.execute(f"PREPARE request AS {STATEMENTS[operation].format(table)}")
    server.setblocking(False)


def clean_up(ports: list[int], table: str) -> None:
    """Has the primary and its standbys do the work that writes have left."""
    primary, *standbys = (Session(create_connection(("127.0.0.1", port))) for port in ports)
    primary.execute(f"VACUUM {table}")
    primary.execute("CHECKPOINT")
    [position] = primary.execute("SELECT pg_current_wal_flush_lsn()")
    deadline = time.monotonic() + 600
    for standby in standbys:
        while standby.execute(f"SELECT pg_last_wal_replay_lsn() >= '{position}'") != ["t"]:
            if time.monotonic() > deadline:
                raise SystemExit("a standby is still behind ten minutes after the load")
            time.sleep(0.1)
        standby.execute("CHECKPOINT")


class PostgreSQL(Table):
    """A request binds and executes the statement for each key. One Sync ends it, so it is one transaction."""

    def ask(self, number: int, key: bytes) -> None:
        for each in self.keys(int(key)):
            values = each + self.content(each) if STATEMENTS[self.operation] == PUT else each
            fields = b"".join(struct.pack(">I", len(value)) + value for value in values)
            self.output += message(b"B", b"\0request\0" + struct.pack(">HH", 0, len(values)) + fields + bytes(2))
            self.output += message(b"E", bytes(5))
        self.output += message(b"S")

    def outcomes(self) -> Iterator[Outcome]:
        if not self.input.endswith(READY):
            return
        for tag in bodies(self.input, b"C"):
            if not tag.endswith(b" %d\0" % ITEMS_READ.get(self.operation, 1)):
                raise SystemExit(f"{self.operation} has a wrong number of rows: {tag!r}")
        self.input.clear()
        yield self.next_in_order("done")
