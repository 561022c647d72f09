"""python-redis-lock excludes and wakes clients of another port. Usage: lock_waits.py PORT PORT"""

import sys
from concurrent.futures import ThreadPoolExecutor

from redis import Redis
from redis_lock import Lock, reset_all

first, second = (Redis("127.0.0.1", int(port)) for port in sys.argv[1:])


def increment(client):
    with Lock(client, "counter"):
        client.set("count", int(client.get("count") or 0) + 1)


with Lock(first, "report", expire=60) as lock:
    lock.extend(120)
    assert not Lock(second, "report").acquire(timeout=1), "two clients hold the lock"
assert Lock(second, "report").acquire(blocking=False), "the lock is not released"
reset_all(first)
assert not Lock(second, "report").locked(), "the lock is not reset"

with ThreadPoolExecutor(4) as pool:
    list(pool.map(increment, [first, second] * 25))
assert first.get("count") == b"50", "an increment under the lock is lost"
