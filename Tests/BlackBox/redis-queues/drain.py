"""Lets the worker of one queue start on a full disk, and work off a backlog while producers are refused.

Start it through `run`, with FULL_DISK. It takes the arguments of judge.py. The node has a reserve of 16 MiB.
"""

import contextlib
import itertools
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from judge import HERE, PATIENCE, check_logs, lines, print_logs, producer_command, running

PRODUCER_PORT, WORKER_PORT, PRODUCER_FILE, WORKER_COMMAND = sys.argv[1:5]
DISK = os.environ["FULL_DISK"]
# Less than the reserve.
FREE_BYTES = 14 << 20
# A delayed job passes through a sorted set.
NAMES = ["delayed"] + [f"job{number}" for number in range(100)]
LONGEST_LIST = """
local longest = 0
for _, key in ipairs(redis.call('KEYS', '*')) do
    if redis.call('TYPE', key).ok == 'list' then longest = math.max(longest, redis.call('LLEN', key)) end
end
return longest"""
numbers = itertools.count()


def ask(*command):
    return subprocess.check_output(["redis-cli", "-p", PRODUCER_PORT, *command], text=True, timeout=PATIENCE)


def wait_until(what, condition, pause=0.1):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain until {what}; {len(lines('runs'))} jobs have run"
        time.sleep(pause)


def is_refused(command, key):
    return "disk is full" in ask(command, key, "x" * 20_000)


def has_refusal(log):
    return any("disk is full" in line for line in lines(log))


def producers_are_refused():
    return all([is_refused("RPUSH", "surplus"), is_refused("SET", f"surplus:{next(numbers)}")])


def drain(filler, producer_log, worker_log):
    def fill():
        """Takes what compaction has freed, so that the disk stays full."""
        if (spare := shutil.disk_usage(DISK).free - FREE_BYTES) > 0:
            os.posix_fallocate(filler, os.fstat(filler).st_size, spare)
        return producers_are_refused()

    def has_drained():
        fill()
        assert worker.poll() is None, f"the worker has ended with {worker.returncode}"
        assert not has_refusal("worker.log"), "the worker is refused"
        return set(lines("runs")) >= set(NAMES)

    wait_until("the node has room", lambda: not is_refused("RPUSH", "surplus"))
    command = producer_command(HERE / PRODUCER_FILE)
    with running(command, PRODUCER_PORT, stdin=subprocess.PIPE, stdout=producer_log, stderr=producer_log) as producer:
        print(*NAMES, sep="\n", file=producer.stdin, flush=True)
        # Celery has the delayed job in the same list.
        queued = len(NAMES) - (PRODUCER_FILE != "celery_jobs.py")
        wait_until("the jobs are queued", lambda: int(ask("EVAL", LONGEST_LIST, "0")) == queued, pause=0.5)
    wait_until("producers are refused", fill, pause=0)

    with running(command, PRODUCER_PORT, stdin=subprocess.PIPE, stdout=producer_log, stderr=producer_log) as producer:
        # A few may fit into what the log has allocated already.
        print(*["surplus"] * 1000, sep="\n", file=producer.stdin, flush=True)
        wait_until("the library's producer is refused", lambda: fill() and has_refusal("producer.log"))

    command = shlex.split(WORKER_COMMAND)
    with running(command, WORKER_PORT, stdin=subprocess.DEVNULL, stdout=worker_log, stderr=worker_log) as worker:
        wait_until("all jobs have run", has_drained)
        worker.terminate()
        assert worker.wait(PATIENCE) in (0, -signal.SIGTERM), f"the worker has stopped with {worker.returncode}"
    repeated = [name for name in NAMES if lines("runs").count(name) > 1]
    assert not repeated, f"these jobs have run too often: {repeated}"
    check_logs("worker.log")


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    with (
        tempfile.TemporaryDirectory() as folder,
        tempfile.TemporaryFile(dir=DISK) as filler,
        contextlib.chdir(folder),
        open("runs", "w"),
        open("producer.log", "a") as producer_log,
        open("worker.log", "a") as worker_log,
    ):
        try:
            drain(filler.fileno(), producer_log, worker_log)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            print_logs(15)
            sys.exit(str(error))


main()
