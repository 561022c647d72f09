"""Puts large values of the same keys at all nodes at once, or checks that a restored node has these keys.

Usage: large_values.py put|check HOST:PORT…
"""

import sys
import time
from contextlib import suppress
from threading import Barrier, BrokenBarrierError

from cluster import TIMEOUT, Cluster, Wrong

KEYS = [f"large-{number}" for number in range(5)]
VALUES = [letter * (6 << 20) for letter in "abc"]


def end_together(value, barrier):
    """Yields the pieces of a body, the last one when the other bodies have got as far."""
    yield value[:-1]
    with suppress(BrokenBarrierError):
        barrier.wait(timeout=5)
    yield value[-1:]


def put_everywhere(cluster, key):
    """Repeats the race until all puts are acknowledged, because a slow node may refuse so many bytes."""
    deadline = time.monotonic() + TIMEOUT

    def race(*_):
        barrier = Barrier(len(VALUES))
        bodies = [end_together(value.encode(), barrier) for value in VALUES]
        cluster.race(*((node.put, key, body) for node, body in zip(cluster.nodes, bodies, strict=True)))

    while error := cluster.play(race, 0):
        if time.monotonic() > deadline:
            raise error
        time.sleep(1)


def is_restored(node, key):
    with suppress(Wrong):
        return bool(values := node.values(key)) and set(values) <= set(VALUES)
    return False


cluster = Cluster(sys.argv[2:])
if sys.argv[1] == "put":
    for key in KEYS:
        put_everywhere(cluster, key)
else:
    missing = sum(not is_restored(cluster.nodes[0], key) for key in KEYS)
    verdict = "FAILED" if missing else "ok"
    print(f"{verdict}: a restore has the keys of racing large puts: {missing} of {len(KEYS)} are missing")
    sys.exit(1 if missing else 0)
