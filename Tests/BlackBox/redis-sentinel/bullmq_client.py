import asyncio
import sys

from bullmq import Queue, Worker
from phases import SENTINELS, finish, produce
from redis.asyncio import Sentinel


def options():
    return {"connection": Sentinel(SENTINELS).master_for("mymaster", decode_responses=True, socket_timeout=30)}


async def process(job, _token):
    finish("bullmq", job.name)


async def work():
    worker = Worker("jobs", process, options())
    worker.on("error", lambda *details: print("error:", *details))
    await asyncio.Event().wait()


with asyncio.Runner() as runner:
    if sys.argv[1:] == ["work"]:
        runner.run(work())
    else:
        queue = Queue("jobs", options())
        produce(lambda phase: runner.run(queue.add(phase, {})))
