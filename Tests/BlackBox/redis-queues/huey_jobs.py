"""huey."""

import time

from huey import RedisHuey
from huey.exceptions import TaskException
from jobs import DELAY, URL, names, perform

huey = RedisHuey(url=URL)


@huey.task(retries=1, retry_delay=1)
def job(name):
    return perform(name)


def final_value(result):
    """Waits for a result. The error of a first attempt is a result too, until the retry replaces it."""
    while True:
        try:
            return result.get(blocking=True)
        except TaskException:
            result.reset()
            time.sleep(0.1)


def produce():
    for result in [job.schedule((name,), delay=DELAY) if name == "delayed" else job(name) for name in names()]:
        print(final_value(result))
    assert (huey.pending_count(), huey.scheduled_count()) == (0, 0)
