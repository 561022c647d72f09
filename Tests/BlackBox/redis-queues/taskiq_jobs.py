"""taskiq, with a list or a stream as BROKER says. These brokers do not delay jobs."""

import asyncio
import os

from jobs import URL, names, perform
from redis.asyncio import Redis
from taskiq import SimpleRetryMiddleware
from taskiq_redis import ListQueueBroker, RedisAsyncResultBackend, RedisStreamBroker

# With the default timeout of redis-py 8, an idle worker of a list dies after 5 seconds, also with Redis.
broker = ListQueueBroker(URL, socket_timeout=None) if os.environ["BROKER"] == "list" else RedisStreamBroker(URL)
broker = broker.with_result_backend(RedisAsyncResultBackend(URL)).with_middlewares(SimpleRetryMiddleware())


@broker.task(retry_on_error=True)
async def job(name):
    return perform(name)


async def produce():
    await broker.startup()
    for task in [await job.kiq(name) for name in names()]:
        print((await task.wait_result()).return_value)
    if isinstance(broker, RedisStreamBroker):
        async with Redis.from_url(URL) as redis:
            while (await redis.xpending(broker.queue_name, broker.consumer_group_name))["pending"]:
                await asyncio.sleep(0.1)
    await broker.shutdown()
