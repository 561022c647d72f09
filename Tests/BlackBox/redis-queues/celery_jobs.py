"""Celery, with Redis as its broker and for its results."""

from celery import Celery
from jobs import DELAY, URL, PlannedFailure, names, perform

app = Celery(broker=URL, backend=URL)


@app.task(autoretry_for=[PlannedFailure], default_retry_delay=1)
def job(name):
    return perform(name)


def produce():
    results = [job.apply_async([name], countdown=DELAY if name == "delayed" else None) for name in names()]
    for result in results:
        print(result.get())
    # Remote control publishes at the producer's node, and the worker has subscribed at its own.
    assert app.control.ping(timeout=30, limit=1), "the worker does not answer a ping"
