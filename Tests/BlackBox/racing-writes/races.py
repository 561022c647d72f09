"""Lets clients race at three nodes, whose packets from n1 to n2 are slow. Usage: races.py HOST:PORT HOST:PORT HOST:PORT

Each round has a new key. Its first owner, the clients' nodes and their pauses are those with which release 0.7 fails
most often.
"""

import sys
import time

from cluster import TIMEOUT, Cluster, Lost, Wrong, expect

STRICT = "?sloppy=false"
MILLION = 1_000_000


def after(milliseconds, function, *arguments):
    time.sleep(milliseconds / 1000)
    return function(*arguments)


def await_value(node, key, put, query=""):
    """Reads until a put that is on its way shows, and returns the values and their context."""
    while True:
        has_ended = put.done()
        if (found := node.read(key, query))[0]:
            return found
        if has_ended:
            put.result()
            raise Wrong("no value after an acknowledged put")


def replacement_stays(cluster, _):
    n1, n2, n3 = cluster.nodes
    key = cluster.new_key(first_owner=n2)
    put = cluster.begin(n1.put, key, "old")
    n2.put(key, "new", context=await_value(n3, key, put)[1])
    put.result()
    if "new" not in (values := n3.values(key)):
        raise Lost(f"{values} instead of ['new']")
    expect(values, ["new"])


def value_stays_gone(cluster, number):
    n1, n2, n3 = cluster.nodes
    key, query = cluster.new_key(first_owner=n2), STRICT if number % 2 else ""
    put = cluster.begin(n1.put, key, "old", query)
    await_value(n3, key, put, query)
    # At the first owner, the second write fits into the delay even on a slow machine.
    node = n3 if number // 6 % 2 else n2
    if number % 3 == 0:
        expect(node.redis(f"DEL {key}"), 1)
    elif number % 3 == 1:
        node.delete(key, query)
    else:
        node.put(key, "new", query)
    put.result()
    expect(n3.values(key), ["new"] if number % 3 == 2 else [])


def puts_leave_one_value(cluster, _):
    n1, n2, n3 = cluster.nodes
    key = cluster.new_key(first_owner=n2)
    cluster.race((n2.put, key, "first"), (n3.put, key, "second"))
    expect(n1.values(key), ["first"], ["second"])


def counter_can_be_incremented(cluster, _):
    _, n2, n3 = cluster.nodes
    key = cluster.new_key(first_owner=n2)
    cluster.race((n2.put, key, "0"), (n3.put, key, "0"))
    expect(n3.increment(key), "1")


def expect_agreement(node, key, value):
    expect((node.redis(f"GET {key}"), node.values(key)), (None, []), (value, [value]))


def interfaces_agree_after_http_delete(cluster, number):
    _, n2, n3 = cluster.nodes
    key = cluster.new_key(first_owner=n3)
    n3.put(key, "old", "?w=all")
    cluster.race((n2.put, key, "new"), (after, number % 3, n3.delete, key))
    expect_agreement(n3, key, "new")


def interfaces_agree_after_redis_delete(cluster, number):
    n1, n2, n3 = cluster.nodes
    key = cluster.new_key(first_owner=n1)
    n1.put(key, "old")
    cluster.race((n2.redis, f"SET {key} new"), (after, 4 + number % 6, n3.redis, f"DEL {key}"))
    expect_agreement(n3, key, "new")


def interfaces_agree_after_expiry(cluster, number):
    _, n2, n3 = cluster.nodes
    key = cluster.new_key(first_owner=n3)
    cluster.race((n2.redis, f"SET {key} long EX 3600"), (after, number % 3, n3.redis, f"SET {key} short PX 50"))
    deadline = time.monotonic() + TIMEOUT
    while "short" in n3.values(key) or n3.redis(f"GET {key}") == "short":
        if time.monotonic() > deadline:
            raise Wrong("a value that does not expire")
        time.sleep(0.01)
    expect_agreement(n3, key, "long")


def increments_are_answered(cluster, number):
    n1, n2, n3 = cluster.nodes
    owner, other, pause = (n1, n2, 12 + number % 10) if number % 2 else (n2, n1, 1 + number % 4)
    key = cluster.new_key(first_owner=owner)
    put = cluster.begin(after, pause, other.redis, f"SET {key} {MILLION}")
    replies = []
    while not put.done():
        replies.append(owner.redis(f"INCR {key}"))
    put.result()
    replies.append(owner.redis(f"INCR {key}"))
    late = max(sum(each > MILLION for each in replies), 1)
    expect(replies, [*range(1, len(replies) - late + 1), *range(MILLION + 1, MILLION + late + 1)])
    expect(n3.values(key), [str(replies[-1])])


def single_writer_has_one_value(cluster, _):
    n1, n2, n3 = cluster.nodes
    key = cluster.new_key(first_owner=n1)
    n1.put(key, "old", STRICT)
    put = cluster.begin(n2.put, key, "new", STRICT)
    allowed = [["new"], ["old"]]
    while not put.done():
        expect(values := n3.values(key, STRICT), *allowed)
        allowed = allowed[: allowed.index(values) + 1]
    put.result()
    expect(n3.values(key, STRICT), ["new"])


CASES = [
    ("a write is not lost to the value that it has replaced", replacement_stays, 30),
    ("a value that was read, and then deleted or replaced, stays gone", value_stays_gone, 60),
    ("overlapping puts leave one value", puts_leave_one_value, 30),
    ("a counter that two clients have set can be incremented", counter_can_be_incremented, 30),
    ("HTTP and Redis agree after PUT has raced with DELETE", interfaces_agree_after_http_delete, 40),
    ("HTTP and Redis agree after SET has raced with DEL", interfaces_agree_after_redis_delete, 30),
    ("HTTP and Redis agree after puts with different lifetimes", interfaces_agree_after_expiry, 40),
    ("increments that overlap a put are answered with numbers", increments_are_answered, 80),
    ("the key of a single writer never shows two values", single_writer_has_one_value, 30),
]

if __name__ == "__main__":
    nodes = Cluster(sys.argv[1:])
    verdicts = [nodes.check(*case) for case in CASES]
    sys.exit(0 if all(verdicts) else 1)
