"""queues.py PORT…: pushes and takes jobs at atomic Redis ports until there is a file `finish`, and checks the lists.

It prints a line for each job that is done. No command is repeated, so no job may appear twice.
"""

import itertools
import random
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

numbers = itertools.count()


class Queue:
    def __init__(self, database):
        self.nodes = [redis.Redis("127.0.0.1", int(port), database, socket_timeout=90, retry=Retry(NoBackoff(), 0))
                      for port in sys.argv[1:]]
        # The jobs whose commands were acknowledged.
        self.pushed, self.taken, self.done = [], [], []

    def produce(self, node):
        # Long enough that the lists soon have pages.
        job = b"%d %s" % (next(numbers), b"x" * 1000)
        node.rpush("jobs", job)
        self.pushed.append(job)

    def work(self, node):
        if job := node.blmove("jobs", "taken", 2):
            self.taken.append(job)
            removed, _ = node.pipeline().lrem("taken", 0, job).rpush("done", job).execute()
            assert removed == 1, f"{job[:10]} was taken {removed} times"
            self.done.append(job)
            print("done", flush=True)

    def repeat(self, step):
        while not Path("finish").exists():
            time.sleep(0.2)
            try:
                step(random.choice(self.nodes))
            except (redis.ConnectionError, redis.exceptions.ClusterDownError, redis.exceptions.TryAgainError):
                pass
            except redis.ResponseError as error:
                assert str(error).startswith("UNCERTAIN"), error

    def check(self, node):
        waiting, taken, done = (Counter(node.lrange(name, 0, -1)) for name in ["jobs", "taken", "done"])
        assert max((waiting + taken + done).values()) == 1, "a job is stored twice"
        assert Counter(self.pushed) <= waiting + taken + done, "a job is lost"
        assert Counter(self.taken) <= taken + done, "a job was delivered twice, or waits again"
        assert Counter(self.done) <= done, "a job is not done any more"


# Each database has its own runner, so both releases run some.
queues = [Queue(database) for database in range(4)]
with ThreadPoolExecutor(3 * len(queues)) as pool:
    runs = [pool.submit(queue.repeat, step) for queue in queues for step in [queue.produce, queue.work, queue.work]]
for run in runs:
    run.result()
for queue in queues:
    for node in queue.nodes:
        queue.check(node)
print(f"{sum(len(queue.pushed) for queue in queues)} jobs were acknowledged, and none is lost or repeated")
