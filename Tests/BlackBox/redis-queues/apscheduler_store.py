"""APScheduler runs the jobs that a scheduler at another port has stored. Usage: apscheduler_store.py PORT PORT"""

import logging.handlers
import sys
import time
from datetime import UTC, datetime, timedelta

from apscheduler.jobstores.redis import RedisJobStore
from apscheduler.schedulers.background import BackgroundScheduler

warnings = logging.handlers.BufferingHandler(sys.maxsize)
logging.basicConfig(handlers=[warnings, logging.StreamHandler()])
producer, worker = (
    BackgroundScheduler(jobstores={"default": RedisJobStore(host="127.0.0.1", port=int(port))}) for port in sys.argv[1:]
)
runs = []


def job(number):
    runs.append(number)


producer.start(paused=True)
# By default, a job that is a second late is skipped.
jobs = [producer.add_job(job, args=[number], misfire_grace_time=None) for number in range(51)]
jobs[50].remove()
jobs[0].reschedule("date", run_date=datetime.now(UTC) + timedelta(seconds=2))
worker.start()
while producer.get_jobs():
    time.sleep(0.2)
worker.shutdown()
producer.shutdown()
assert sorted(runs) == list(range(50)), f"not each job has run once: {runs}"
assert not warnings.buffer, "a scheduler has logged a warning"
