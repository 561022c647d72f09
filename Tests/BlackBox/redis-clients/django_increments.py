"""Four threads increment a counter a hundred times each, through django-redis.

Usage: django_increments.py PORT…              the threads use these servers in turn
       django_increments.py --kill PID PORT…   the same for two counters, while the node n3 with this PID is killed
"""

import json
import os
import signal
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from itertools import count

from django.conf import settings
from django.core.cache import caches
from redis.exceptions import ConnectionError

victim, ports = (int(sys.argv[2]), sys.argv[3:]) if sys.argv[1] == "--kill" else (None, sys.argv[1:])
# By default, a busy machine would fail an increment after 5 s.
backend = {"BACKEND": "django_redis.cache.RedisCache", "OPTIONS": {"SOCKET_TIMEOUT": 60}}
settings.configure(CACHES={port: {**backend, "LOCATION": f"redis://127.0.0.1:{port}"} for port in ports})
cache = caches[ports[0]]


def counter_at(node):
    """Returns a key whose atomic operations this node proposes."""
    http = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for key in (f"counter{number}" for number in count()):
        location = json.load(http.open(f"http://127.0.0.1:{int(ports[0]) - 1}/v1/locate/{cache.make_key(key)}"))
        if location["owners"][0]["name"] == node:
            return key


def increment(key, thread):
    """Returns the result of each increment, or None if the application has got an exception."""
    own, results = caches[ports[thread % len(ports)]], []
    for _ in range(100):
        try:
            results.append(own.incr(key))
        except ConnectionError:
            results.append(None)
        if key == doomed and results[-1] == 100:
            os.kill(victim, signal.SIGKILL)
    return results


spared, doomed = (counter_at("n1"), counter_at("n3")) if victim else ("counter", None)
keys = [spared, doomed] if victim else [spared]
for key in keys:
    cache.set(key, 0)
with ThreadPoolExecutor(8) as pool:
    threads = {key: [pool.submit(increment, key, thread) for thread in range(4)] for key in keys}

for key in keys:
    done = [result for thread in threads[key] for result in thread.result() if result is not None]
    failed, final = 400 - len(done), cache.get(key)
    summary = f"{len(done)} increments have returned {len(set(done))} numbers, {failed} have failed, the sum is {final}"
    # Only the death of its proposer fails increments, normally one for each thread. They may have taken effect.
    if failed > (20 if key == doomed else 0) or len(set(done)) < len(done) or not max(done) <= final <= 400:
        sys.exit(f"django-redis: {summary}")
    if victim:
        print(f"django-redis, {'the proposer' if key == doomed else 'another owner'} is killed: {summary}")
