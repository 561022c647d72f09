"""What the Python queues share. judge.py describes what a producer and a job have to do."""

import asyncio
import os
import sys
from pathlib import Path

URL = os.environ["REDIS_URL"]
DELAY = 3


class PlannedFailure(Exception):
    pass


def names():
    """Returns the names of the jobs to enqueue, as they arrive."""
    return (line.strip() for line in sys.stdin)


def perform(name):
    with open("runs", "a") as runs:
        runs.write(name + "\n")
    if name == "retried" and Path("runs").read_text().count(name) == 1:
        raise PlannedFailure("PlannedFailure")
    return name.upper()


def call(function):
    """Calls a function that may be asynchronous."""
    if asyncio.iscoroutine(result := function()):
        asyncio.run(result)
