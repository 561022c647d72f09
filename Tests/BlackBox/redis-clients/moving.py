"""The clients of redis-import.sh and redis-follow.sh. Usage: moving.py FUNCTION ARGUMENT…"""

import random
import select
import socket
import sys
import threading
from pathlib import Path

import redis

YEAR_2200 = 7_258_118_400_000
NUMBERS = [sign * 2**bits + step for bits in (0, 4, 7, 12, 15, 23, 31, 62) for sign in (1, -1) for step in (-1, 0)]


def connect(place, database=0):
    """Connects to a port or a URL, and returns a function that sends a command."""
    client = redis.from_url(f"redis://127.0.0.1:{place}" if place.isdigit() else place, db=database, protocol=2)
    client.response_callbacks.clear()
    return client.execute_command


def pairs(items):
    return dict(zip(items[::2], items[1::2], strict=True))


def fill(place):
    """Writes values for which a server chooses each of its encodings."""
    r, noise = connect(place), random.Random(1).randbytes
    sizes = {"numbers": NUMBERS, "short": [1, -2], "small": ["", "é", b"\xff\0", "007", "x" * 63]}
    sizes |= {"long": [noise(n) for n in (64, 125, 126, 254, 4096, 16_377, 16_379)], "many": range(530)}
    for name, items in sizes.items():
        r("RPUSH", f"list:{name}", *items)
        r("SADD", f"set:{name}", *items)
        r("HSET", f"hash:{name}", *(x for item in items for x in (item, item)))
        r("ZADD", f"zset:{name}", *(x for n, item in enumerate(items) for x in (n / 3, item)), "-inf", "low")
        for n, item in enumerate(items[:130]):
            r("XADD", f"stream:{name}", f"{1 + n // 3}-{n % 3}", "f", item, *["g", n] * (n % 2))
    for n, value in enumerate(["", -5, 300, -70_000, 2**40, "abc" * 30_000, noise(70_000)]):
        r("SET", b"\xfe string %d" % n, value)
    r("PFADD", "visitors", "a", "b")
    for line in """XGROUP CREATE stream:many workers 0; XGROUP CREATE stream:many other 5-1
        XREADGROUP GROUP workers ada COUNT 9 STREAMS stream:many >; XGROUP CREATECONSUMER stream:many workers idle
        XCLAIM stream:many workers bob 0 2-1 RETRYCOUNT 7; XDEL stream:many 1-1 20-0
        XGROUP CREATE stream:empty late $ MKSTREAM""".replace("\n", ";").split(";"):
        r(*line.split())
    for n, key in enumerate(["visitors", "list:many", "hash:small", "stream:many"]):
        r("PEXPIREAT", key, YEAR_2200 + n)
    connect(place, 15)("SET", "last", "database")


def stream(r, key):
    facts = pairs(r("XINFO", "STREAM", key, "FULL", "COUNT", 0))
    groups = [
        [group[name] for name in (b"name", b"last-delivered-id", b"entries-read", b"pending")]
        + [(each[b"name"], each[b"pending"]) for each in map(pairs, group[b"consumers"])]
        for group in map(pairs, facts[b"groups"])
    ]
    return [facts[n] for n in (b"entries", b"last-generated-id", b"entries-added", b"max-deleted-entry-id")], groups


READERS = {
    b"string": lambda r, key: r("GET", key),
    b"list": lambda r, key: r("LRANGE", key, 0, -1),
    b"set": lambda r, key: sorted(r("SMEMBERS", key)),
    b"hash": lambda r, key: pairs(r("HGETALL", key)),
    b"zset": lambda r, key: [(m, float(s)) for m, s in pairs(r("ZRANGE", key, 0, -1, "WITHSCORES")).items()],
    b"stream": stream,
}


def equal(source, target, *lacking):
    """Compares each key, value and expiry. The target must lack the keys that begin with one of some words."""
    count, prefixes = 0, tuple(word.encode() for word in lacking)
    for database in range(16):
        both = connect(source, database), connect(target, database)
        keys = {key for key in both[0]("KEYS", "*") if not key.startswith(prefixes)}
        assert not (odd := keys ^ set(both[1]("KEYS", "*"))), f"only one side has {odd} in database {database}"
        for key in keys:
            left, right = ((r("PEXPIRETIME", key), kind := r("TYPE", key), READERS[kind](r, key)) for r in both)
            assert left == right, f"{key} differs:\n{str(left)[-600:]}\n{str(right)[-600:]}"
        count += len(keys)
    assert count > 0, "there are no keys"


def restore(source, target):
    for database in 0, 15:
        r, other = connect(source, database), connect(target, database)
        for key in r("KEYS", "*"):
            other("RESTORE", key, max(r("PEXPIRETIME", key), 0), r("DUMP", key), "ABSTTL", "REPLACE", "FREQ", 5)


def change(place):
    """Sends commands that must not run twice, and waits for two replicas after each few."""
    r, other = connect(place), connect(place, 3)
    for n in range(12):
        other("INCR", "counter")
        for line in f"""MULTI; RPUSH queue {n} x; LMOVE queue taken LEFT RIGHT; APPEND log {n}; EXEC
            SADD pool a{n} b{n}; SPOP pool; SUNIONSTORE union pool; SET new {n} EX 9000; RENAME new renamed
            XADD stream:new MAXLEN ~ 3 LIMIT 10 * limit {n}; INCRBYFLOAT real 0.1; PUBLISH news x
            EVAL redis.call('hincrby','hash','f',2) 0; DEL gone""".replace("\n", ";").split(";"):
            r(*line.split())
        assert r("WAIT", 2, 120_000) == 2, "a replica has not caught up"
        if n == 6:
            r("CLIENT", "KILL", "TYPE", "replica")


def play(place, seed):
    """Sends random commands of Redis 7.0. Each round has its own keys, so that the next one hides no difference."""
    sys.path.append(str(Path(__file__).parent.parent / "redis-differential"))
    from atomic_generator import ANYWHERE, AtomicGenerator, Key

    r, chance = connect(place), random.Random(seed)
    # The bytes of a HyperLogLog differ between servers.
    lines = [line for line in ANYWHERE if "hll" not in line and "PF" not in line]
    for number in range(20):
        generator = AtomicGenerator(chance, 10, False)
        opening = [command for episode in generator.opening() for _, command in episode.steps]
        for command in opening + generator.several(lines, 500):
            words = [b"%d:" % number + word if isinstance(word, Key) else word for word in command.arguments]
            # No command blocks in a script.
            r("EVAL", "redis.pcall(unpack(ARGV))", 0, *words)


def lose_replies(port, node_port):
    """Forwards connections to a node. Every third request with APPEND is applied, but loses its reply."""
    turns = iter(range(10**6))

    def forward(client):
        with client, socket.create_connection(("127.0.0.1", int(node_port))) as node:
            loses = False
            while data := (ready := select.select([client, node], [], [])[0][0]).recv(1 << 16):
                if ready is node and loses:
                    return Path("lost").touch()
                loses = b"APPEND" in data and next(turns) % 3 == 0
                (node if ready is client else client).sendall(data)

    with socket.create_server(("127.0.0.1", int(port))) as server:
        print("listening", flush=True)
        while True:
            threading.Thread(target=forward, args=[server.accept()[0]]).start()


{f.__name__: f for f in (fill, equal, restore, change, play, lose_replies)}[sys.argv[1]](*sys.argv[2:])
