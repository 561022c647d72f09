"""The client of cache.sh: client.py STEP MEBIBYTES BASE_PORT…"""

import sys
import time

import redis

PAGE = bytes(range(250)) * 400
step, count = sys.argv[1], (int(sys.argv[2]) << 20) // len(PAGE)
nodes = [redis.Redis("127.0.0.1", int(port) + 2) for port in sys.argv[3:]]
atomic = redis.Redis("127.0.0.1", int(sys.argv[3]) + 3)
first = nodes[0]


def prepare():
    """Writes what must stay. Whatever has an expiry would be the first to go."""
    assert first.set("lock", "mine", nx=True, ex=3600)
    assert atomic.set("job", PAGE, ex=3600)
    assert first.set("persisted", PAGE, ex=3600) and first.persist("persisted")
    assert first.hset("session", "user", "ada") and first.expire("session", 3600)
    for number in range(20):
        first.set(f"lasting:{number}", PAGE)
    first.set("late", PAGE, ex=10 * 86400)


def fill():
    end = first.incrby("pages", count)
    for number in range(end - count, end):
        nodes[number % len(nodes)].set(f"page:{number}", PAGE, ex=86400)
        # Disks this small have room for the writes of only a fraction of a second.
        time.sleep(0.002)


def overflow():
    try:
        for number in range(count):
            first.set(f"more:{number}", PAGE)
    except redis.ResponseError as error:
        assert "the disk is full" in str(error), error
        assert number > count * 0.7, f"only {number} of {count} values fit"
    else:
        raise AssertionError("a full disk takes further values")


def check():
    for node in nodes:
        assert node.get("lock") == b"mine" and node.hget("session", "user") == b"ada"
        assert node.mget(["persisted"] + [f"lasting:{number}" for number in range(20)]) == [PAGE] * 21
    assert atomic.get("job") == PAGE
    assert first.config_get("maxmemory-policy") == {"maxmemory-policy": "volatile-ttl"}
    assert atomic.info("memory")["maxmemory_policy"] == "noeviction"
    assert sum(node.info("stats")["evicted_keys"] for node in nodes) > 0
    if count:
        end = int(first.get("pages"))
        left = {int(key[5:]) for key in first.scan_iter("page:*", count=1000)}
        print(f"{len(left)} of {end} pages are left, the oldest is {min(left)}")
        assert len(left) >= count, f"{count} would fit"
        assert left >= set(range(end - count // 2, end)) and first.get("late") == PAGE, "a late expiry has gone first"


{"prepare": prepare, "fill": fill, "overflow": overflow, "check": check}[step]()
