"""SAQ."""

import asyncio
import time

from jobs import DELAY, URL, names, perform
from saq import Queue


async def job(_context, *, name):
    return perform(name)


queue = Queue.from_url(URL)
settings = {"queue": queue, "functions": [job]}


async def enqueue(name):
    scheduled = int(time.time()) + DELAY if name == "delayed" else 0
    return await queue.enqueue("job", name=name, retries=2, retry_delay=1, scheduled=scheduled)


async def produce():
    jobs = [await enqueue(name) for name in names()]
    while await queue.count("incomplete"):
        await asyncio.sleep(0.1)
    for enqueued in jobs:
        await enqueued.refresh()
        print(enqueued.result)
    await queue.disconnect()
