"""Dramatiq, with its optional results."""

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from dramatiq.results import Results
from dramatiq.results.backends import RedisBackend
from jobs import DELAY, URL, names, perform

broker = RedisBroker(url=URL)
broker.add_middleware(Results(backend=RedisBackend(url=URL)))
dramatiq.set_broker(broker)


@dramatiq.actor(store_results=True, min_backoff=1000)
def job(name):
    return perform(name)


def produce():
    delays = {"delayed": DELAY * 1000}
    for message in [job.send_with_options(args=(name,), delay=delays.get(name)) for name in names()]:
        print(message.get_result(block=True))
    broker.join(job.queue_name)
