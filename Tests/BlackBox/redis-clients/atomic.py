"""The checks of redis-atomic.sh, with redis-py. Usage: atomic.py CHECK PORT PORT PORT PORT"""

import json
import sys
import threading
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import count, islice
from typing import Any

import redis

ports = [int(port) for port in sys.argv[2:]]
clients = [redis.Redis("127.0.0.1", port, socket_timeout=60) for port in ports]
http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def expect(actual: object, expected: object, what: str) -> None:
    if actual != expected:
        sys.exit(f"{what}: got {actual!r:.300}, expected {expected!r:.300}")


def race(command: Callable[[redis.Redis, int], Any], rounds: int) -> list[tuple[Any, ...]]:
    """Sends a command to all nodes at once, in each round. Returns the replies of each round."""
    start = threading.Barrier(len(clients), timeout=60)

    def run(client: redis.Redis) -> list[Any]:
        replies = []
        for number in range(rounds):
            start.wait()
            replies.append(command(client, number))
        return replies

    with ThreadPoolExecutor(len(clients)) as pool:
        return list(zip(*pool.map(run, clients), strict=True))


def races() -> None:
    sums = race(lambda client, _: client.incr("counter"), 100)
    expect(sorted(sum(sums, ())), list(range(1, 401)), "the replies to 400 increments")
    expect([client.get("counter") for client in clients], [b"400"] * 4, "the counter")

    names = {client: b"%d" % index for index, client in enumerate(clients)}
    locks = race(lambda client, number: client.set(f"lock:{number}", names[client], nx=True, ex=1000), 20)
    for number, replies in enumerate(locks):
        expect(replies.count(True), 1, "the winners of SET NX")
        expect(clients[0].get(f"lock:{number}"), b"%d" % replies.index(True), "the holder of a lock")
    for replies in race(lambda client, number: client.delete(f"lock:{number}"), 20):
        expect(sum(replies), 1, "the clients that have deleted a lock")

    def increment(watching: Any) -> int:
        total = int(watching.get("watched") or 0) + 1
        watching.multi()
        watching.set("watched", total)
        return total

    sums = race(lambda client, _: client.transaction(increment, "watched", value_from_callable=True), 5)
    expect(sorted(sum(sums, ())), list(range(1, 21)), "the totals of 20 transactions that watch their key")

    pipeline = clients[0].pipeline(transaction=False)
    for number in range(20):
        pipeline.set("mixed", number).incr("mixed").append("mixed", 0).get("mixed").delete("mixed")
    expect(pipeline.execute()[3::5], [b"%d0" % (number + 1) for number in range(20)], "a pipeline on one key")


def doomed_keys() -> list[str]:
    """Returns two keys that n3 and n4 both own."""

    def is_doomed(key: str) -> bool:
        location = json.load(http.open(f"http://127.0.0.1:{ports[0] - 1}/v1/locate/{key}", timeout=60))
        return {"n3", "n4"} <= {owner["name"] for owner in location["owners"]}

    return list(islice(filter(is_doomed, (f"key{number}" for number in count())), 2))


def before_the_loss() -> None:
    """Gives a key a register, by a SET at the strict node n2."""
    _, voted = doomed_keys()
    clients[1].set(voted, 1)
    # The majority may have been n3 and n4. A strict read of all owners writes the vote back to the third.
    http.open(f"http://127.0.0.1:{ports[0] - 1}/v1/kv/{voted}?r=all&sloppy=false", timeout=60).close()


def after_the_loss() -> None:
    plain, voted = doomed_keys()
    client, strict = clients[:2]

    def refused(node: redis.Redis, command: str, reason: str = "not applied: 2 replicas are needed") -> None:
        """The default reason is not that of a deadline, so the error was prompt."""
        try:
            sys.exit(f"{command} has the reply {node.execute_command(*command.split())}")
        except redis.exceptions.ClusterDownError as error:
            expect(str(error)[: len(reason)], reason, command)

    expect(client.set(plain, 1), True, "SET")
    for command in f"INCR {plain}", f"SET {plain} 2 XX", f"EXPIRE {plain} 1000 NX", f"GETSET {voted} 2", f"DEL {voted}":
        refused(client, command)
    for command in f"SET {plain} 2", f"GETSET {plain} 2", f"DEL {plain}":
        refused(strict, command)
    refused(strict, f"GET {plain}", "2 replicas are needed")
    refused(client, f"GET {voted}", "2 replicas are needed")
    for command in f"GETSET {plain} 3", f"EXPIRE {plain} 1000":
        refused(client, command)
    expect((client.set(plain, 3, ex=1000), 0 < client.ttl(plain) <= 1000), (True, True), "SET EX")
    expect((client.delete(plain), client.get(plain)), (1, None), "DEL")


{check.__name__: check for check in (races, before_the_loss, after_the_loss)}[sys.argv[1]]()
