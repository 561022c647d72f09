"""arq."""

from arq import Retry, create_pool
from arq.connections import RedisSettings
from jobs import DELAY, URL, PlannedFailure, names, perform


async def job(_context, name):
    try:
        return perform(name)
    except PlannedFailure as error:
        raise Retry(defer=1) from error


class WorkerSettings:
    functions = (job,)
    redis_settings = RedisSettings.from_dsn(URL)


async def produce():
    pool = await create_pool(WorkerSettings.redis_settings)
    delays = {"delayed": DELAY}
    for enqueued in [await pool.enqueue_job("job", name, _defer_by=delays.get(name)) for name in names()]:
        print(await enqueued.result())
    assert await pool.queued_jobs() == []
    await pool.close()
