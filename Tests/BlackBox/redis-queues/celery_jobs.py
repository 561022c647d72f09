"""Celery, with Redis as its broker and for its results."""

import os

from celery import Celery
from jobs import DELAY, URL, PlannedFailure, names, perform

app = Celery(broker=URL, backend=URL)


@app.task(autoretry_for=[PlannedFailure], default_retry_delay=1)
def job(name):
    return perform(name)


@app.task(bind=True, acks_late=True)
def prelude(self):
    if not self.request.retries:
        raise self.retry(countdown=1)


def produce():
    if "FULL_DISK" in os.environ:
        # Each job runs only after the workers have sent a retry and a successor.
        for name in names():
            (prelude.si() | job.si(name)).delay()
        return
    results = [job.apply_async([name], countdown=DELAY if name == "delayed" else None) for name in names()]
    for result in results:
        print(result.get())
    # Remote control publishes at the producer's node, and the worker has subscribed at its own.
    assert app.control.ping(timeout=30, limit=1), "the worker does not answer a ping"
