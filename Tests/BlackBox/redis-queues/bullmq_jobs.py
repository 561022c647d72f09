"""BullMQ. It does not have a worker program, so `python -m bullmq_jobs` runs its class Worker."""

import asyncio
import signal

from bullmq import Job, Queue, Worker
from jobs import DELAY, URL, names, perform


async def process(job, _token):
    return perform(job.name)


async def work():
    stopped = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)
    worker = Worker("jobs", process, {"connection": URL})
    worker.on("error", lambda *details: print("error:", *details))
    await stopped.wait()
    await worker.close()


async def produce():
    queue = Queue("jobs", {"connection": URL})
    options = {"delayed": {"delay": DELAY * 1000}, "retried": {"attempts": 2, "backoff": 1000}}
    for job in [await queue.add(name, {}, options.get(name, {})) for name in names()]:
        while await job.getState() != "completed":
            await asyncio.sleep(0.1)
        print((await Job.fromId(queue, job.id)).returnvalue)
    counts = await queue.getJobCounts("waiting", "active", "delayed", "failed")
    assert not any(counts.values()), counts
    await queue.close()


if __name__ == "__main__":
    asyncio.run(work())
