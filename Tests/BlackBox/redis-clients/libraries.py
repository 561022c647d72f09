"""redis-py and the libraries on top of it, with their default settings. Usage: libraries.py PORT CLUSTER_PORT

Redis needs a second server for the clients of Redis Cluster. A node serves both kinds.
"""

import asyncio
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer
from itertools import count

import aiocache
import dogpile.cache
import flask
import flask_caching
import flask_limiter
import flask_session
import redis
import redis.asyncio
import requests_cache

host, port, cluster_port = "127.0.0.1", int(sys.argv[1]), int(sys.argv[2])
url = f"redis://{host}:{port}"
client = redis.Redis(host, port)


def expect(actual, expected, what):
    if actual != expected:
        sys.exit(f"{what}: got {actual!r}, expected {expected!r}")


def strings():
    for each in client, redis.RedisCluster(host, cluster_port):
        each.set("{user}:name", "Ada", ex=1000)
        each.set("{user}:city", "London")
        expect(each.mget("{user}:name", "{user}:age"), [b"Ada", None], "redis-py, MGET")
        expect([900 < each.ttl("{user}:name") <= 1000, each.ttl("{user}:city")], [True, -1], "redis-py, TTL")
        expect([each.delete(*each.scan_iter("{user}:*")), each.get("{user}:name")], [2, None], "redis-py, SCAN")


async def coroutines():
    async with redis.asyncio.from_url(url) as own:
        keys = [f"task:{number}" for number in range(10)]
        await asyncio.gather(*(own.set(key, key) for key in keys))
        expect([await own.mget(keys), await own.delete(*keys)], [[key.encode() for key in keys], 10], "redis.asyncio")


def pipelines():
    pipeline = client.pipeline(transaction=False).set("a", 1).set("b", 2).expire("b", 1000).get("a").delete("a", "b")
    expect(pipeline.execute(), [True, True, True, b"1", 2], "a pipeline with several keys")
    pipeline = client.pipeline().incr("visits").expire("visits", 1000).incr("visits").delete("visits")
    expect(pipeline.execute(), [1, True, 2, 1], "a pipeline with one key")


def transactions():
    def deposit(pipeline):
        balance = int(pipeline.get("balance") or 0)
        pipeline.multi()
        pipeline.set("balance", balance + 1)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: client.transaction(deposit, "balance"), range(12)))
    expect(client.getdel("balance"), b"12", "concurrent transactions")


def locks():
    mine, yours = (client.lock("lock", timeout=1000, blocking=False) for _ in range(2))
    expect([mine.acquire(), yours.acquire(), mine.owned(), yours.owned()], [True, False, True, False], "Lock")
    expect([mine.extend(1000), client.ttl("lock") > 1000], [True, True], "Lock.extend")
    expect([mine.reacquire(), client.ttl("lock") <= 1000], [True, True], "Lock.reacquire")
    client.delete("lock")
    expect(yours.acquire(), True, "a lock that was lost")
    try:
        mine.release()
        sys.exit("a lock is released by its previous holder")
    except redis.exceptions.LockNotOwnedError:
        yours.release()
    expect(mine.locked(), False, "Lock.release")


def flask_sessions():
    app = flask.Flask(__name__)
    app.config.update(SESSION_TYPE="redis", SESSION_REDIS=redis.from_url(url))
    flask_session.Session(app)

    @app.get("/<action>")
    def visit(action):
        flask.session["visits"] = visits = flask.session.get("visits", 0) + 1
        if action == "logout":
            flask.session.clear()
        return str(visits)

    alice, bob = app.test_client(), app.test_client()
    expect([browser.get("/page").text for browser in (alice, alice, bob)], ["1", "2", "1"], "Flask-Session")
    bob.set_cookie("session", alice.get_cookie("session").value)
    expect([alice.get("/logout").text, bob.get("/page").text], ["3", "1"], "Flask-Session, after a logout")


def flask_caches():
    app, calls = flask.Flask(__name__), count(1)
    cache = flask_caching.Cache(app, config={"CACHE_TYPE": "RedisCache", "CACHE_REDIS_URL": url})

    @app.get("/")
    @cache.cached()
    def page():
        return str(next(calls))

    @cache.memoize()
    def compute(argument):
        return next(calls)

    expect([app.test_client().get("/").text for _ in range(2)], ["1", "1"], "Flask-Caching, cached")
    expect([compute("a"), compute("b"), compute("a")], [2, 3, 2], "Flask-Caching, memoize")
    cache.delete_memoized(compute)
    expect(compute("a"), 4, "Flask-Caching, delete_memoized")
    expect([cache.add("a", [1]), cache.add("a", [2]), cache.get("a")], [True, False, [1]], "Flask-Caching, add")
    expect([cache.cache.inc("hits", 5), cache.cache.dec("hits")], [5, 4], "Flask-Caching, inc")
    cache.set_many({"b": 2, "c": 3})
    cache.delete_many("a", "b")
    expect(cache.get_many("a", "b", "c"), [None, None, 3], "Flask-Caching, set_many")
    expect([cache.has("c"), cache.clear(), cache.has("c")], [True, True, False], "Flask-Caching, clear")


def flask_limits():
    for strategy in "fixed-window", "moving-window":
        app = flask.Flask(__name__)
        limiter = flask_limiter.Limiter(lambda name=strategy: name, app=app, storage_uri=url, strategy=strategy)
        app.get("/")(limiter.limit("2 per hour")(lambda: "welcome"))
        statuses = [app.test_client().get("/").status_code for _ in range(4)]
        expect(statuses, [200, 200, 429, 429], f"Flask-Limiter, {strategy}")


def dogpile_regions():
    region, calls = dogpile.cache.make_region().configure("dogpile.cache.redis", arguments={"url": url}), count(1)
    compute = region.cache_on_arguments()(lambda argument: next(calls))
    expect([compute("a"), compute("b"), compute("a")], [1, 2, 1], "dogpile.cache")
    compute.invalidate("a")
    expect(compute("a"), 3, "dogpile.cache, invalidate")
    region.set("a", 1)
    region.set("b", 2)
    region.delete_multi(["a"])
    expect(region.get_multi(["a", "b"]), [dogpile.cache.api.NO_VALUE, 2], "dogpile.cache, delete_multi")


async def aiocaches():
    async with aiocache.Cache(aiocache.Cache.REDIS, endpoint=host, port=port, namespace="aio") as cache:
        await cache.set("a", [1])
        await cache.set("b", 2, ttl=1000)
        expect([await cache.multi_get(["a", "b", "c"]), client.ttl("aio:b") > 900], [[[1], 2, None], True], "aiocache")
        expect([await cache.add("c", 1, ttl=1000), await cache.increment("c", 2)], [True, 3], "aiocache, add")
        expect([await cache.expire("c", 0), client.ttl("aio:c")], [True, -1], "aiocache, expire")
        expect([await cache.delete("a"), await cache.exists("a")], [1, False], "aiocache, delete")
        expect([await cache.clear(namespace="aio"), await cache.get("b")], [True, None], "aiocache, clear")


class Site(BaseHTTPRequestHandler):
    """Answers with the number of pages that it has served, and redirects /old to /new."""

    pages = count(1)

    def do_GET(self):
        self.send_response(301 if self.path == "/old" else 200)
        self.send_header("Location", "/new")
        self.end_headers()
        if self.path != "/old":
            self.wfile.write(b"%d" % next(self.pages))

    def log_message(self, *arguments):
        pass


def cached_requests():
    site = HTTPServer((host, 0), Site)
    threading.Thread(target=site.serve_forever, daemon=True).start()
    session = requests_cache.CachedSession(backend=requests_cache.RedisCache(host=host, port=port))
    session.trust_env = False

    def pages(*paths):
        return [session.get(f"http://{host}:{site.server_port}/{path}").text for path in paths]

    expect(pages("a", "a", "old", "old", "new"), ["1", "1", "2", "2", "2"], "requests-cache")
    expect(len(dict(session.cache.redirects.items())), 1, "requests-cache, redirects")
    session.cache.clear()
    expect([len(session.cache.redirects), *pages("a")], [0, "3"], "requests-cache, clear")


strings()
asyncio.run(coroutines())
pipelines()
transactions()
locks()
flask_sessions()
flask_caches()
flask_limits()
dogpile_regions()
asyncio.run(aiocaches())
cached_requests()
