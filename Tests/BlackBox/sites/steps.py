"""Usage: steps.py STEP [ARGUMENT…]. Runs one step of sites.sh or lost-site.sh at the six nodes in NODES."""

import json
import sys
import time
import uuid

import redis
from clients import Wrong, await_agreement, east, eventually, expect, for_each, nodes, sites, west

STRICT = "?sloppy=false"
# So many keys have first owners at both sites, and each node of a site coordinates some.
NUMBERS = range(18)


def in_turn(site, number):
    """Returns the nodes of a site, in an order that depends on the number."""
    return [site[(number + offset) % 3] for offset in range(3)]


def add_to_cart(node, key, item):
    values, context = node.read(key)
    node.put(key, " ".join(sorted({item, *" ".join(values).split()})), context=context)


def write_and_read(prefix, site, number):
    """Leaves the keys PREFIX/kept/NUMBER and PREFIX/expiring/NUMBER."""
    first, second, third = in_turn(site, number)
    kept, expiring, deleted = (f"{prefix}/{kind}/{number}" for kind in ("kept", "expiring", "deleted"))
    for writer, reader, value in (first, second, "old"), (third, first, "new"):
        writer.put(kept, value, STRICT)
        reader.has(kept, [value], STRICT)
    first.put(expiring, "old", "?ttl=1h")
    second.has(expiring, ["old"])
    second.redis.set(expiring, "new", ex=3600)
    expect(third.redis.get(expiring), "new", f"GET {expiring}")
    first.redis.set(deleted, "old")
    expect(second.redis.delete(deleted), 1, f"DEL {deleted}")
    third.has(deleted, [], STRICT)
    third.put(deleted, "new")
    first.delete(deleted, STRICT)
    expect(second.redis.mget(kept, deleted), ["new", None], f"MGET {kept} {deleted}")


def left_by(prefix):
    return sorted(f"{prefix}/{kind}/{number}" for kind in ("kept", "expiring") for number in NUMBERS)


def is_listed(prefix, node):
    expect(node.keys(f"prefix={prefix}/"), left_by(prefix), f"a listing at {node.name}")
    expect(node.keys(f"prefix={prefix}/&order=key&changes=false"), left_by(prefix), f"keys in order at {node.name}")
    expect(sorted(node.redis.scan_iter(f"{prefix}/*", 1000)), left_by(prefix), f"SCAN at {node.name}")


def serve(phase, *names):
    """These sites, or both, put, get, delete and list keys. Each read has the last write of its site."""
    names = names or sites
    for name in names:
        sites[name][0].redis.set(f"brief/{phase}/{name}", "value", px=1000)
    for_each(lambda each: write_and_read(f"{phase}/{each[0]}", sites[each[0]], each[1]),
             [(name, number) for number in NUMBERS for name in names])
    for name in names:
        for node in sites[name]:
            is_listed(f"{phase}/{name}", node)
            eventually(node.has, f"brief/{phase}/{name}", [])


def coordinated_locally(phase):
    """No node has coordinated writes of both sites. A dot begins with the actor of its coordinator."""

    def actors(name):
        explanations = for_each(lambda key: east[0].json(f"/v1/explain/{key}"), left_by(f"{phase}/{name}"))
        return {version["dot"].split("/")[0] for each in explanations for version in each["versions"]}

    expect(actors("east") & actors("west"), set(), "the coordinators of both sites")


def arrived(phase, *names):
    """All six copies of what `serve` has written agree, and each site has the writes of the other."""
    prefixes = [f"{phase}/{name}" for name in names or sites]
    await_agreement(key for prefix in prefixes for key in left_by(prefix) + [f"{prefix}/deleted/{n}" for n in NUMBERS])
    for prefix in prefixes:
        for node in east[1], west[1]:
            is_listed(prefix, node)
            expect(set(node.redis.mget(left_by(prefix))), {"new"}, f"the values of {prefix} at {node.name}")


def shared_keys():
    return [f"{kind}/{number}" for kind in ("cart", "contested", "doomed", "revived") for number in NUMBERS]


def prepare():
    """Writes what both sites have before the cut."""
    for_each(lambda key: east[0].put(key, "bread"), shared_keys())
    await_agreement(shared_keys())
    eventually(lambda: east[0].call(
        "CreateTable", TableName="items", BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "p", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "p", "AttributeType": "S"}]))
    majority_serves(1)


def diverge():
    """Both sites change the same keys."""
    for number in NUMBERS:
        here, there = in_turn(east, number)[0], in_turn(west, number)[0]
        add_to_cart(here, f"cart/{number}", "eggs")
        add_to_cart(there, f"cart/{number}", "milk")
        first, last = (here, there) if number % 2 else (there, here)
        first.redis.set(f"contested/{number}", "first")
        last.delete(f"doomed/{number}")
        first.has(f"doomed/{number}", ["bread"])
        last.redis.delete(f"revived/{number}")
        first.put(f"revived/{number}", "concurrent")
        last.put(f"contested/{number}", "last")


def converged():
    await_agreement(shared_keys())
    for number in NUMBERS:
        for node in in_turn(east, number)[0], in_turn(west, number)[0]:
            node.has(f"cart/{number}", ["bread eggs", "bread milk"])
            node.has(f"contested/{number}", ["first", "last"])
            node.has(f"contested/{number}", ["last"], "?resolve=latest")
            expect(node.redis.get(f"contested/{number}"), "last", f"GET contested/{number} at {node.name}")
            node.has(f"doomed/{number}", [])
            node.has(f"revived/{number}", ["concurrent"])
        add_to_cart(nodes[number % 6], f"cart/{number}", "tea")
    await_agreement(f"cart/{number}" for number in NUMBERS)
    for number in NUMBERS:
        nodes[(number + 3) % 6].has(f"cart/{number}", ["bread eggs milk tea"])


def majority_requests(node):
    return {
        "INCR": lambda: node.redis.incr("counter"),
        "an increment": lambda: node.request("POST", "/v1/kv/number?increment=1"),
        "RPUSH": lambda: node.connect(3).rpush("list", "item"),
        "PutItem": lambda: node.call("PutItem", TableName="items", Item={"p": {"S": uuid.uuid4().hex}}),
    }


def majority_serves(count, site="west"):
    """Sends each request that needs a majority. Only `count` of each kind have ever taken effect."""
    node = sites[site][0]
    replies = {name: send() for name, send in majority_requests(node).items()}
    expect([replies["INCR"], int(replies["an increment"][1]), replies["RPUSH"]], [int(count)] * 3, "the counts")
    expect(json.loads(node.call("Scan", TableName="items", ConsistentRead=True))["Count"], int(count), "the items")


def majority_refuses(timeout):
    """What needs a majority says so, and does not wait until the nodes' timeout of so many seconds is over."""

    def try_one(request):
        node, name, send = request
        began = time.monotonic()
        try:
            send()
        except (Wrong, redis.ResponseError) as error:
            seconds = time.monotonic() - began
            print(f"{name} at {node.name}, after {seconds:.2f} s: {error}\n", end="")
            return seconds < float(timeout) / 2 and "4 replicas are needed and 3 can be reached" in str(error)
        raise Wrong(f"{name} succeeds at {node.name} without a majority")

    requests = [(node, *each) for node in (east[0], west[0]) for each in majority_requests(node).items()]
    expect(all(for_each(try_one, requests)), True, "whether all of these are refused at once, and say why")


def reachable(name, count):
    """Waits until each node of a site can reach so many members."""

    def check(node):
        members = node.json("/v1/cluster")["members"]
        expect(sum(member["reachable"] for member in members), int(count), f"the members that {node.name} can reach")

    for node in sites[name]:
        eventually(check, node)


try:
    globals()[sys.argv[1]](*sys.argv[2:])
except Wrong as error:
    sys.exit(str(error))
