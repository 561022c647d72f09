"""Usage: troubles.py STEP. Runs one step of site-troubles.sh at the six nodes in NODES."""

import random
import sys
import time
import zlib

import redis
from clients import Wrong, await_agreement, east, expect, for_each, nodes, west

PAGES = [f"page/{number}" for number in range(100)]
NUMBERS = range(12)


def write_pages():
    """Writes texts of 20 to 200 KB, and prints their size after compression."""
    generator = random.Random(1)
    words = [f"{generator.getrandbits(32):x}" for _ in range(500)]
    texts = [" ".join(generator.choices(words, k=generator.randrange(2200, 22000))) for _ in PAGES]
    for number, (key, text) in enumerate(zip(PAGES, texts, strict=True)):
        east[number % 3].put(key, text)
    print(sum(len(zlib.compress(text.encode(), 1)) for text in texts))


def has_pages():
    await_agreement(PAGES)


def keep_writing_register():
    def context_size():
        for_each(lambda number: nodes[number % 6].redis.set("busy", "x"), range(600))
        return len(east[0].read("busy")[1])

    east[0].redis.set("busy", "x")
    east[0].redis.expire("busy", 3600)
    first, second = context_size(), context_size()
    if second > first + 100:
        raise Wrong(f"the context of a key has grown from {first} to {second} bytes")


def write_brief_values():
    for number in NUMBERS:
        east[0].redis.set(f"brief/{number}", "x", px=500)
    time.sleep(1)


def write_beside_slow_clocks():
    for number in NUMBERS:
        expect(nodes[number % 6].redis.get(f"brief/{number}"), None, "an expired value")
        nodes[number % 6].redis.set(f"fresh/{number}", "x", ex=1800)
    expect(west[0].redis.set("lock", "first", nx=True, ex=600), True, "the first SET NX")


def has_fresh_values():
    for number in NUMBERS:
        expect(nodes[number % 6].redis.get(f"fresh/{number}"), "x", "a fresh value")
    expect(east[0].redis.set("lock", "second", nx=True, ex=600), None, "the second SET NX")


def write_old_values():
    for number in NUMBERS:
        west[number % 3].put(f"large/{number}", "old")


def write_at_full_site():
    refused = 0
    for number in NUMBERS:
        client, key, value = west[number % 3].redis, f"large/{number}", "x" * 600_000
        try:
            client.set(key, value)
        except redis.ResponseError:
            refused += 1
        else:
            expect(len(client.get(key)), len(value), "the size of a value whose SET was acknowledged")
    if not refused:
        raise Wrong("the full site has refused no write")
    east[0].put("room", "x" * 600_000)


try:
    globals()[sys.argv[1]]()
except Wrong as error:
    sys.exit(str(error))
