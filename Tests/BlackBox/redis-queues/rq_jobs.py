"""RQ, with its scheduler."""

import time
from datetime import timedelta

from jobs import DELAY, URL, names, perform
from redis import Redis
from rq import Queue, Retry, Worker


def produce():
    queue = Queue(connection=Redis.from_url(URL))

    def enqueue(name):
        if name == "delayed":
            return queue.enqueue_in(timedelta(seconds=DELAY), perform, name)
        return queue.enqueue(perform, name, retry=Retry(max=1, interval=1))

    for job in [enqueue(name) for name in names()]:
        while not job.is_finished:
            time.sleep(0.1)
        print(job.latest_result(timeout=1).return_value)
    assert (queue.count, queue.failed_job_registry.count, Worker.count(queue=queue)) == (0, 0, 1)
