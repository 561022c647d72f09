"""Six clients update a session under a lock, which they release in the same pipeline. Usage: order.py ROUNDS PORT…"""

import sys
import time
from concurrent.futures import ThreadPoolExecutor

import redis

rounds, ports = int(sys.argv[1]), [int(port) for port in sys.argv[2:]]
CLIENTS = 6


def add(number: int) -> None:
    client = redis.Redis("127.0.0.1", ports[number % len(ports)], socket_timeout=60)
    for turn in range(rounds):
        while not client.set("lock", number, nx=True):
            time.sleep(0.002)
        count = int(str(client.getrange("session", 0, 9), "ascii") or 0)
        pipeline = client.pipeline(transaction=turn % 2 == 0)
        pipeline.set("session", str(count + 1).ljust(500_000)).delete("lock").execute()


with ThreadPoolExecutor(CLIENTS) as pool:
    list(pool.map(add, range(CLIENTS)))
total = int(redis.Redis("127.0.0.1", ports[0]).getdel("session"))
if total != CLIENTS * rounds:
    sys.exit(f"{CLIENTS * rounds} additions under a lock have given {total}")
