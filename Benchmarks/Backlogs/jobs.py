"""Usage: jobs.py fill|clean|finish PORT COUNT

Fills a BullMQ queue with COUNT completed jobs, or removes them: with `clean`, or by finishing a job that keeps 1,000.
"""

import asyncio
import sys

from bullmq import Queue, Worker  # type: ignore[import-not-found]
from redis import Redis  # type: ignore[import-not-found]

KEPT = 1000
# A worker would take minutes, so the other jobs are copies of the one that it has completed.
COPY_FIRST_JOB = """
local finished = redis.call('zscore', 'bull:jobs:completed', 1)
for id = tonumber(ARGV[1]), tonumber(ARGV[2]) do
    redis.call('copy', 'bull:jobs:1', 'bull:jobs:' .. id)
    redis.call('zadd', 'bull:jobs:completed', finished - ARGV[3] + id, id)
end
redis.call('set', 'bull:jobs:id', ARGV[2])
"""


async def process(_job: object, _token: str) -> str:
    return "sent"


async def main(action: str, port: int, count: int) -> None:
    url = f"redis://127.0.0.1:{port}?socket_timeout=600"
    queue = Queue("jobs", {"connection": url})
    if action == "clean":
        await queue.clean(0, 0, "completed")
    else:
        job = await queue.add("mail", {"to": "ada@example.org", "text": "x" * 100}, {"removeOnComplete": KEPT})
        worker = Worker("jobs", process, {"connection": url})
        while await job.getState() not in ("completed", "failed"):
            await asyncio.sleep(0.1)
        await worker.close(force=True)
    if action == "fill":
        with Redis.from_url(url) as client:
            for first in range(2, count + 1, 500):
                client.eval(COPY_FIRST_JOB, 0, first, min(first + 499, count), count)
    left = await queue.getCompletedCount()
    await queue.close()
    expected = {"fill": count, "clean": 0, "finish": min(KEPT, count + 1)}[action]
    if left != expected:
        sys.exit(f"the queue has {left} completed jobs, not {expected}")


asyncio.run(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3])))
