"""Scripts and transactions with redis-py and Flask-Limiter. Usage: scripts.py PORT PORT PORT

The ports are those of three nodes, or three times that of a Redis.
"""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

import flask
import flask_limiter
import redis

host, ports = "127.0.0.1", [int(port) for port in sys.argv[1:]]
nodes = [redis.Redis(host, port, socket_timeout=60) for port in ports]

WINDOW = """
redis.call('zremrangebyscore', KEYS[1], 0, ARGV[1] - 1e6)
local count = redis.call('zcard', KEYS[1])
redis.call('zadd', KEYS[1], ARGV[1], 'request-' .. ARGV[1])
redis.call('pexpire', KEYS[1], 3600000)
return count
"""


def expect(actual: object, expected: object, what: str) -> None:
    if actual != expected:
        sys.exit(f"{what}: got {actual!r:.500}, expected {expected!r:.500}")


def transaction() -> None:
    pipeline = nodes[0].pipeline()
    for number in range(2000):
        pipeline.hset("users", f"user{number}", "name")
    expect(pipeline.execute(), [1] * 2000, "2,000 HSETs in a transaction")


def sliding_window(entries: int, clients: int) -> None:
    key = f"window of {entries}"
    nodes[0].zadd(key, {f"request-{time}": time for time in range(1, entries + 1)})
    with ThreadPoolExecutor(clients) as pool:
        counts = sorted(pool.map(lambda hit: nodes[hit % 3].eval(WINDOW, 1, key, entries + 1 + hit), range(clients)))
    expect(counts, list(range(entries, entries + clients)), f"a sliding {key}, {clients} clients")


def moving_window() -> None:
    app = flask.Flask(__name__)
    url = f"redis://{host}:{ports[0]}"
    limiter = flask_limiter.Limiter(
        lambda: "all", app=app, storage_uri=url, strategy="moving-window", headers_enabled=True
    )
    app.get("/")(limiter.limit("20001 per hour", cost=lambda: int(flask.request.args["cost"]))(lambda: "welcome"))
    responses = [app.test_client().get(f"/?cost={cost}") for cost in (20000, 1, 1)]
    seen = [(response.status_code, response.headers.get("X-RateLimit-Remaining")) for response in responses]
    expect(seen, [(200, "1"), (200, "0"), (429, "0")], "Flask-Limiter with 20,000 entries")


def document() -> None:
    users = [{"id": number, "name": "Ada", "tags": ["a", "b"]} for number in range(20000)]
    nodes[0].set("document", json.dumps(users))
    change = """
    local users = cjson.decode(redis.call('get', KEYS[1]))
    users[1].id = -1
    redis.call('set', KEYS[1], cjson.encode(users))
    """
    nodes[1].eval(change, 1, "document")
    users[0]["id"] = -1
    expect(json.loads(nodes[2].get("document")), users, "a document of JSON")


def releases() -> None:
    with nodes[2].pubsub() as subscription:
        subscription.subscribe("released")
        subscription.get_message(timeout=60)
        for node in nodes:
            for channel, key_count in ("ARGV[1]", 1), ("KEYS[2]", 2):
                node.set("lock", "mine", nx=True)
                release = f"redis.call('del', KEYS[1]); redis.call('publish', {channel}, '{channel}')"
                node.eval(release, key_count, "lock", "released")
                message = subscription.get_message(timeout=60)
                expect([message and message["data"], nodes[2].get("lock")], [channel.encode(), None], "a release")


def loaded_scripts() -> None:
    digest = nodes[0].script_load("return redis.call('incr', KEYS[1])")
    expect([nodes[call % 3].evalsha(digest, 1, "calls") for call in range(30)], list(range(1, 31)), "EVALSHA")
    nodes[1].script_flush()
    expect([node.script_exists(digest) for node in nodes], [[False]] * 3, "SCRIPT EXISTS after SCRIPT FLUSH")


transaction()
sliding_window(20000, clients=3)
sliding_window(1000, clients=60)
moving_window()
document()
releases()
loaded_scripts()
