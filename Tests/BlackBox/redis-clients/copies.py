"""The clients of redis-atomic-copies.sh. Usage: copies.py FUNCTION URL [ARGUMENT]"""

import itertools
import sys
from pathlib import Path

import redis

URL = sys.argv[2]
YEAR_2200 = 7_258_118_400_000


def fill(count):
    """Writes every kind of value, with collections of a size."""
    r, numbers, many = redis.from_url(URL), range(int(count)), range(3 * int(count))
    r.mset({"text": 'é "x"', b"\xff\0": b"\0\xfe\n", "": "", "mark": "\ufeffx", "large": "x" * 70_000})
    r.mset({f"key:{n}": n for n in many})
    r.pfadd("visitors", "a", "b")
    r.rpush("list", *numbers, b"\xff")
    r.hset("ordered", mapping={"z": 1, "a": "y" * 70_000, "m" * 300: ""})
    r.hset("hash", mapping={n: -n for n in many})
    r.sadd("set", *numbers, b"\xfe")
    r.zadd("zset", {n: n / 3 for n in numbers} | {"low": "-inf", "tiny": 5e-324, "n" * 300: 1, "n" * 301: 1})
    r.eval("for n = 1, ARGV[1] do redis.call('xadd', 'stream', n .. '-1', 'f', n, 'f', '\\255') end", 0, count)
    r.xgroup_create("stream", "workers", 0)
    r.xgroup_createconsumer("stream", "workers", "idle")
    r.xreadgroup("workers", b"\xff", {"stream": ">"}, count=len(numbers) - 1)
    r.xclaim("stream", "workers", "other", 0, ["3-1"], retrycount=7)
    r.xdel("stream", "2-1", f"{count}-1")
    r.xgroup_create("empty", "late", "$", mkstream=True)
    for key in "text", "large", "list", "stream":
        r.pexpireat(key, YEAR_2200)


def show():
    """Prints all that clients can read."""
    r = redis.from_url(URL)
    keys = sorted(r.keys())
    r.response_callbacks.clear()
    print(keys, r.mget(keys), r.hgetall("ordered"), sorted(r.hgetall("hash")), sorted(r.smembers("set")), sep="\n")
    print(r.lrange("list", 0, -1), r.zrange("zset", 0, -1, withscores=True), sep="\n")
    print([r.execute_command("XINFO", "STREAM", key, "FULL", "COUNT", 0) for key in ("stream", "empty")])
    print([r.pexpiretime(key) for key in keys if not key.startswith(b"key:")])


def churn():
    """Keeps the ends of a list equal, which no single answer to a backup or an export has together."""
    r = redis.from_url(URL)
    r.rpush("ends", *["x" * 10_000] * 100)
    for n in itertools.count():
        r.pipeline().lset("ends", 0, n).lset("ends", -1, n).execute()
        Path("churning").touch()


def grants():
    def client(token, database):
        password = Path(token).read_text().strip()
        return redis.from_url(URL, db=database, password=password, socket_timeout=10)

    def denied(r, *command, reason="token"):
        try:
            r.execute_command(*command)
        except redis.ResponseError as error:
            assert reason in str(error), (command, error)
        else:
            raise AssertionError(f"{command} is allowed")

    old, one, reader, root = client("old", 1), client("one", 1), client("reader", 1), client("root", 2)
    read, write = "return redis.call('get', 'k')", "return redis.call('set', 'k', 2)"
    assert one.set("k", 1) and reader.get("k") == reader.eval(read, 0) == b"1"
    for r in old, client("one", 2):
        for command in "GET k", "SET k 2", "KEYS *", "SCAN 0", "DBSIZE", "WATCH k", "BLPOP q 1", "FLUSHDB":
            denied(r, *command.split())
        denied(r, "EVAL", read, 0)
    for r in old, reader:
        for command in "SET k 2", "FLUSHDB", "PUBLISH news x", "CONFIG SET notify-keyspace-events KEA":
            denied(r, *command.split())
        denied(r, "EVAL", write, 0)
        denied(r, "EVAL", "return redis.call('publish', 'news', 'x')", 0)
    denied(old, "SUBSCRIBE", "news")
    denied(old, "PSUBSCRIBE", "*")
    for command in "MONITOR", "SLOWLOG GET", "CLIENT LIST", "FLUSHALL", "SUBSCRIBE __keyspace@2__:k":
        denied(one, *command.split())
    denied(one, "PUBLISH", "__keyspace@2__:k", "set")
    denied(one, "EVAL", "return redis.call('publish', '__keyspace@2__:k', 'set')", 0, reason="has only one")
    assert one.get("k") == b"1" and root.client_list() and root.slowlog_len() >= 0

    root.config_set("notify-keyspace-events", "KEA")
    listeners = one.pubsub(), root.pubsub()
    for listener in listeners:
        listener.psubscribe("*")
        assert listener.get_message(timeout=10)["type"] == "psubscribe"
    root.set("k", 3)
    one.set("k", 3)
    channels = [listener.get_message(timeout=10)["channel"] for listener in listeners]
    assert channels == [b"__keyspace@1__:k", b"__keyspace@2__:k"], channels
    assert "db2" not in one.info("keyspace")


{"fill": fill, "show": show, "churn": churn, "grants": grants}[sys.argv[1]](*sys.argv[3:])
