"""Lets puts without a context race at all of three nodes. Usage: everywhere.py HOST:PORT HOST:PORT HOST:PORT"""

import sys

from cluster import Cluster, Wrong, expect
from races import await_value

VALUES = ["one", "two", "three"]


def begin_puts(cluster, key):
    return [cluster.begin(node.put, key, value) for node, value in zip(cluster.nodes, VALUES, strict=True)]


def one_put_stays(cluster, number):
    key = cluster.new_key(first_owner=cluster.nodes[number % 3])
    for put in begin_puts(cluster, key):
        put.result()
    expect(cluster.nodes[0].values(key), *([each] for each in VALUES))


def replacement_stays(cluster, number):
    key, node = cluster.new_key(first_owner=cluster.nodes[number % 3]), cluster.nodes[number // 3 % 3]
    puts = begin_puts(cluster, key)
    seen, context = await_value(node, key, puts[0])
    node.put(key, "new", context=context)
    for put in puts:
        put.result()
    # A put that was not read may replace the new value, or be its sibling.
    if not (values := node.values(key)) or set(values) & set(seen):
        raise Wrong(f"{values} after {seen} was replaced")


# Other clients use these nodes too, and a stall that they see may begin between two of our requests.
nodes = Cluster(sys.argv[1:], stall=0.05)
verdicts = [
    nodes.check("racing puts at all members leave one of their values", one_put_stays, 300),
    nodes.check("a write is not lost to a racing put that it has replaced", replacement_stays, 300),
]
sys.exit(0 if all(verdicts) else 1)
