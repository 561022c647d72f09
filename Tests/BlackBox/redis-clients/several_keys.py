"""The calls of frameworks that need --redis-multi per-key. Usage: several_keys.py PORT accepted|refused"""

import asyncio
import sys
from collections.abc import Callable

import aiocache
import dogpile.cache
import redis
from django.conf import settings
from django.core.cache import caches

port, is_accepted = int(sys.argv[1]), sys.argv[2] == "accepted"
url = f"redis://127.0.0.1:{port}/2"
client = redis.from_url(url)
settings.configure(
    CACHES={
        "default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": url},
        "django-redis": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url},
    }
)
VALUES = {"a": 1, "b": 2}


def check(what: str, call: Callable[[], object]) -> None:
    """Checks that a call adds or removes two keys, or that it raises the refusal and changes none."""
    before, error = set(client.keys()), ""
    try:
        call()
    except redis.ResponseError as refusal:
        error = str(refusal)
    outcome = len(before ^ set(client.keys())), "--redis-multi per-key" in error
    if outcome != ((2, False) if is_accepted else (0, True)):
        sys.exit(f"{what} has changed {outcome[0]} keys, with the error {error!r}")
    client.flushdb()


async def multi_set(ttl: int | None) -> None:
    async with aiocache.Cache(aiocache.Cache.REDIS, endpoint="127.0.0.1", port=port, db=2) as cache:
        await cache.multi_set(list(VALUES.items()), ttl=ttl)


check("redis-py, mset", lambda: client.mset(VALUES))
check("redis-py, pipeline", client.pipeline().set("a", 1).set("b", 2).execute)
check("Django, set_many", lambda: caches["default"].set_many(VALUES))
check("django-redis, set_many", lambda: caches["django-redis"].set_many(VALUES))
for key, value in VALUES.items():
    caches["django-redis"].set(key, value)
check("django-redis, delete_pattern", lambda: caches["django-redis"].delete_pattern("*"))
region = dogpile.cache.make_region().configure("dogpile.cache.redis", arguments={"url": url})
check("dogpile.cache, set_multi", lambda: region.set_multi(VALUES))
check("aiocache, multi_set", lambda: asyncio.run(multi_set(None)))
check("aiocache, multi_set with an expiry", lambda: asyncio.run(multi_set(1000)))
