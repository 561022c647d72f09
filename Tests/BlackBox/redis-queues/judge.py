"""Runs the producer and the worker of one queue, and checks that each job runs exactly once. Start it through `run`.

Each of the two processes finds its own port in REDIS_URL.

- The producer enqueues a job for each line of its input. It delays the job "delayed" by 3 seconds. At the end of its
  input, it prints the results in order, or waits until the queue is empty if the library has no results.
- A job appends its name to the file `runs`, and returns it in capitals. The job "retried" fails at its first attempt.
"""

import argparse
import contextlib
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

HERE = Path(__file__).resolve().parent
PATIENCE = float(os.environ["PATIENCE"])
# Some libraries round times down to whole seconds.
SHORTEST_DELAY = 2

ERROR = re.compile(r"error|exception|traceback|critical|fatal|warn|fail", re.IGNORECASE)
HARMLESS = [
    # The first attempt of "retried": its traceback with the line that introduces it, and other lines that name it.
    r".*\nTraceback .*\n( .*\n)+\S*PlannedFailure.*",
    r".*PlannedFailure.*",
    # The random IDs of Laravel's jobs, which may spell any word.
    r"\[[-\d :]+\]\[\w{32}\]",
    # Celery, if it runs as root.
    r".*(SecurityWarning|_warn_or_raise_security_error).*",
    # What else Sidekiq and taskiq log about "retried".
    r'.* (INFO: fail|WARN: |WARN: ."context":"Job raised exception".*"retried".*)$',
    r".*invocation failed\. Retrying\.",
    # arq and SAQ, when they stop.
    r".*shutdown on SIGTERM .* 0 failed .*",
    r".*Some tasks did not finish within the shutdown grace period.*",
    # Sidekiq, if PING takes 50 ms on a busy machine.
    r".*Your Redis network connection is performing extremely poorly.*",
]


@contextlib.contextmanager
def running(command, port, **streams):
    """Starts a process, and kills it with its children in the end."""
    variables = {"REDIS_URL": f"redis://127.0.0.1:{port}/0", "PYTHONPATH": str(HERE), "PYTHONUNBUFFERED": "1"}
    process = subprocess.Popen(command, env=os.environ | variables, start_new_session=True, text=True, **streams)
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def producer_command(file):
    if file.suffix == ".py":
        # Libraries name a job after its module, so that must not be __main__.
        return ["python", "-c", f"import jobs, {file.stem}; jobs.call({file.stem}.produce)"]
    return [{".rb": "ruby", ".php": "php"}[file.suffix], file]


def lines(file):
    return Path(file).read_text(errors="replace").splitlines()


def judge(producer, worker, options):
    names = [f"job{number}" for number in range(50)] + ["retried"] * options.retry
    enqueued = []

    def enqueue(*names):
        print(*names, sep="\n", file=producer.stdin, flush=True)
        enqueued.extend(names)

    def expected():
        return Counter(enqueued + ["retried"] * ("retried" in enqueued))

    def missing():
        return list(expected() - Counter(lines("runs")))

    def wait_until(what, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            assert worker.poll() is None, f"the worker has ended with {worker.returncode}"
            assert not producer.poll(), f"the producer has ended with {producer.returncode}"
            assert time.monotonic() < deadline, f"waited in vain until {what}; missing runs: {missing()}"
            time.sleep(0.05)

    # After the first job the worker is idle, so the others have to wake it.
    enqueue("first")
    wait_until("the first job has run", lambda: not missing())
    begun = time.monotonic()
    enqueue(*["delayed"] * options.delay, *names)
    if options.delay:
        wait_until("the delayed job has run", lambda: "delayed" in lines("runs"))
        assert time.monotonic() - begun >= SHORTEST_DELAY, "the delayed job has run too early"
    wait_until("all jobs have run", lambda: not missing())
    producer.stdin.close()
    wait_until("the producer has ended", lambda: producer.poll() == 0)

    assert worker.poll() is None, f"the worker has ended with {worker.returncode}"
    if options.shutdown:
        worker.terminate()
        assert worker.wait(PATIENCE) in (0, -signal.SIGTERM), f"the worker has stopped with {worker.returncode}"
    surplus = Counter(lines("runs")) - expected()
    assert not surplus, f"these jobs have run too often: {list(surplus)}"
    results = [name.upper() for name in enqueued if options.results]
    assert lines("results") == results, f"the results are wrong: {lines('results')}"
    check_logs("producer.log", "worker.log")


def check_logs(*logs):
    for log in logs:
        text = re.sub("(?m)^(?:" + "|".join(HARMLESS) + ")", "", "\n".join(lines(log)))
        errors = [line for line in text.splitlines() if ERROR.search(line)]
        assert not errors, f"{log} has errors:\n" + "\n".join(errors[:10])


def print_logs(count):
    for log in "producer.log", "worker.log":
        print(f"{log}:", *lines(log)[-count:], sep="\n    ", file=sys.stderr)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name in "producer_port", "worker_port", "producer_file", "worker_command":
        parser.add_argument(name)
    for feature in "delay", "retry", "results", "shutdown":
        parser.add_argument(f"--no-{feature}", dest=feature, action="store_false")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))

    with (
        tempfile.TemporaryDirectory() as folder,
        contextlib.chdir(folder),
        open("runs", "w"),
        open("results", "w") as results,
        open("producer.log", "a") as producer_log,
        open("worker.log", "a") as worker_log,
        running(
            shlex.split(options.worker_command), options.worker_port,
            stdin=subprocess.DEVNULL, stdout=worker_log, stderr=worker_log,
        ) as worker,
        running(
            producer_command(HERE / options.producer_file), options.producer_port,
            stdin=subprocess.PIPE, stdout=results, stderr=producer_log,
        ) as producer,
    ):
        failure = None
        try:
            judge(producer, worker, options)
        except (AssertionError, BrokenPipeError, subprocess.TimeoutExpired) as error:
            failure = str(error)
        if os.environ.get("VERBOSE"):
            print_logs(sys.maxsize)
        elif failure:
            print_logs(25)
        sys.exit(failure)


if __name__ == "__main__":
    main()
