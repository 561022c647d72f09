"""fastapi-cache2 clears one namespace for the clients of another port. Usage: fastapi_cache_clear.py PORT PORT"""

import asyncio
import sys

from fastapi_cache import FastAPICache
from fastapi_cache.backends.redis import RedisBackend
from fastapi_cache.decorator import cache
from redis.asyncio import Redis

computed = []


async def square(number):
    computed.append(number)
    return number * number


async def misses(namespace):
    computed.clear()
    cached = cache(expire=600, namespace=namespace)(square)
    for number in range(25):
        assert await cached(number) == number * number
    return len(computed)


def use(client):
    FastAPICache.reset()
    FastAPICache.init(RedisBackend(client), prefix="cache")


async def main():
    first, second = (Redis.from_url(f"redis://127.0.0.1:{port}/0") for port in sys.argv[1:])
    use(first)
    assert (await misses("prices"), await misses("users")) == (25, 25)
    use(second)
    assert await misses("prices") == 0, "the values are not cached"
    await FastAPICache.clear("prices")
    use(first)
    assert (await misses("prices"), await misses("users")) == (25, 0), "not exactly one namespace is cleared"


asyncio.run(main())
