"""The cases of redis-backlogs.sh. At the scale 1, each is just beyond a limit of release 0.5."""

import argparse
import asyncio
import contextlib
import datetime
import os
import subprocess
import sys
import tempfile
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import bullmq
import celery
import huey
import redis
import rq

HERE = Path(__file__).resolve().parent
MIB = 1 << 20
PATIENCE = 600
CASES = {}


class Site:
    """Redis or the nodes, at one scale. Producers use the first port, and workers the last."""

    def __init__(self, ports, scale, options):
        self.ports = ports
        self.scale = scale
        self.options = options
        self.clients = [connect(port) for port in ports]
        self.producer = self.clients[0]
        self.worker = self.clients[-1]

    def scaled(self, size):
        return max(int(size * self.scale), 1)

    def toystore(self, *arguments):
        run(self.options.toystore, *arguments)


def case(most=float("inf"), at_redis=True):
    """Registers a case. Beyond the scale `most`, it would exceed a limit of the atomic port."""

    def register(function):
        CASES[function.__name__] = (function, most, at_redis)
        return function

    return register


def url(port):
    return f"redis://127.0.0.1:{port}/0"


def connect(port, db=0):
    return redis.Redis("127.0.0.1", port, db, socket_timeout=PATIENCE, retry=None)


def run(*command, **options):
    result = subprocess.run(list(map(str, command)), check=False, capture_output=True, timeout=PATIENCE, **options)
    assert result.returncode == 0, (command, result.stdout[-1000:], result.stderr[-1000:])
    return result.stdout.decode()


def expect(found, wanted):
    assert found == wanted, f"{found!r:.300} is not {wanted!r:.300}"


def refused(setting, command, *arguments):
    try:
        command(*arguments)
    except redis.ResponseError as error:
        assert str(error).startswith("REFUSED") and setting in str(error), error
    else:
        raise AssertionError(f"{setting} has not limited {command.__name__}")


def portions(count):
    return (range(start, min(start + 1000, count)) for start in range(0, count, 1000))


def laravel(site, count, size):
    run("php", "-d", "memory_limit=-1", HERE / "laravel_backlog.php", site.ports[0], site.ports[-1], count, size)


@case(most=10)
def laravel_due(site):
    laravel(site, site.scaled(12_000), 1000)


@case(most=30)
def laravel_job(site):
    laravel(site, 1, site.scaled(1_100_000))


@case(most=10)
def huey_due(site):
    queue = huey.RedisHuey(connection_pool=site.worker.connection_pool)
    task = queue.task(name="job")(lambda text: None)
    count = site.scaled(12_000)
    for portion in portions(count):
        queue.storage.conn = site.producer.pipeline(transaction=False)
        for _ in portion:
            queue.add_schedule(task.s("x" * 900, eta=datetime.datetime(2020, 1, 1)))
        queue.storage.conn.execute()
    queue.storage.conn = site.worker
    expect(len(queue.read_schedule()), count)
    expect(queue.scheduled_count(), 0)


async def bullmq_job(site, options, result="done"):
    """Lets a worker complete one job, in one run, and returns its ID."""
    ended = asyncio.Queue()
    runs = []

    async def process(job, _token):
        runs.append(job.id)
        return result

    async with bullmq_queue(site) as queue:
        job = await queue.add("job", {}, options)
        worker = bullmq.Worker("jobs", process, bullmq_options(site.ports[-1]))
        worker.on("completed", lambda *_: ended.put_nowait("completed"))
        for event in "failed", "error":
            worker.on(event, lambda *details: ended.put_nowait(details))
        try:
            expect(await asyncio.wait_for(ended.get(), PATIENCE), "completed")
        finally:
            await worker.close(force=True)
        expect(runs, [job.id])
        expect((await bullmq.Job.fromId(queue, job.id)).returnvalue, result)
    return job.id


def bullmq_options(port):
    return {"connection": {"host": "127.0.0.1", "port": port, "socket_timeout": PATIENCE}}


@contextlib.asynccontextmanager
async def bullmq_queue(site):
    queue = bullmq.Queue("jobs", bullmq_options(site.ports[0]))
    try:
        yield queue
    finally:
        await queue.close()


async def keep_bullmq_jobs(site, count):
    """Copies a completed job, because a worker would take far longer than their cleaning."""
    fields = site.producer.hgetall(f"bull:jobs:{await bullmq_job(site, {})}")
    for portion in portions(count - 1):
        pipeline = site.producer.pipeline(transaction=False)
        for number in portion:
            pipeline.hset(f"bull:jobs:kept{number}", mapping=fields)
        pipeline.zadd("bull:jobs:completed", {f"kept{number}": number + 1 for number in portion}).execute()


@case()
async def bullmq_remove_on_complete(site):
    count = site.scaled(20_000)
    await keep_bullmq_jobs(site, count)
    await bullmq_job(site, {"removeOnComplete": 1000})
    expect(site.producer.zcard("bull:jobs:completed"), min(count + 1, 1000))


@case()
async def bullmq_clean(site):
    count = site.scaled(20_000)
    await keep_bullmq_jobs(site, count)
    async with bullmq_queue(site) as queue:
        expect(len(await queue.clean(0, 0, "completed")), count)
    expect(site.worker.exists("bull:jobs:completed", "bull:jobs:kept0"), 0)


@case(most=30)
async def bullmq_result(site):
    await bullmq_job(site, {"attempts": 3}, "x" * site.scaled(1_100_000))


def enqueue(site, numbers):
    return rq.Queue(connection=site.producer).enqueue_many([rq.Queue.prepare_data(abs, [each]) for each in numbers])


@case()
def rq_empty(site):
    count = site.scaled(10_000)
    for portion in portions(count):
        enqueue(site, portion)
    expect(rq.Queue(connection=site.worker).empty(), count)
    expect(site.producer.keys("rq:job:*"), [])


@case(most=10)
def rq_enqueue_many(site):
    count = site.scaled(15_000)
    enqueue(site, range(count))
    expect(rq.Queue(connection=site.worker).count, count)


@case(most=50)
def rq_dependencies(site):
    parents = enqueue(site, range(site.scaled(1100)))
    job = rq.Queue(connection=site.worker).enqueue(abs, 1, depends_on=parents)
    expect(job.get_status(), "deferred")
    expect(site.producer.scard(job.dependencies_key), len(parents))


@case(most=14)
def many_keys(site):
    count = site.scaled(70_000)
    for portion in portions(count):
        site.producer.mset({f"key:{number}": number for number in portion})
    expect(site.worker.delete(*(f"key:{number}" for number in range(count))), count)


@case(most=7.8)
def long_range(site):
    jobs = [b"%01000d" % number for number in range(site.scaled(17_000))]
    for portion in portions(len(jobs)):
        site.producer.rpush("jobs", *jobs[portion.start : portion.stop])
    for client in site.clients:
        expect(client.lrange("jobs", 0, -1), jobs)


def celery_app(port):
    app = celery.Celery(broker=url(port), backend=url(port))

    @app.task(name="measure", shared=False)
    def measure(texts):
        return sum(map(len, texts))

    @app.task(name="make", shared=False)
    def make(size):
        return "x" * size

    return app


@contextlib.contextmanager
def process(*command, **options):
    with tempfile.TemporaryFile() as log, subprocess.Popen(command, stdout=log, stderr=log, **options) as child:
        try:
            yield child
        except Exception:
            log.seek(0)
            print(log.read()[-3000:].decode(errors="replace"), file=sys.stderr)
            raise
        finally:
            child.kill()


def celery_answer(site, result):
    """Starts a worker, and returns the value of a result."""
    code = f"import backlogs; backlogs.celery_app({site.ports[-1]}).worker_main(['worker', '--pool', 'solo'])"
    with process(sys.executable, "-c", code, cwd=HERE) as worker:
        return result.get(timeout=PATIENCE, on_interval=lambda *_: expect(worker.poll(), None))


def send_message(site, size):
    """Lets Celery run a task whose message has just this size."""
    result = celery_app(site.ports[0]).send_task("measure", [[""]], argsrepr="")
    message = site.producer.rpop("celery")
    field = b'"argsrepr": "'
    message = message.replace(field, field + b"x" * (size - len(message)), 1)
    expect(len(message), size)
    site.producer.lpush("celery", message)
    expect(celery_answer(site, result), 0)


@case(most=32)
def celery_message(site):
    send_message(site, site.scaled(MIB) - 3)


@case(most=30)
def celery_argument(site):
    size = site.scaled(800_000)
    expect(celery_answer(site, celery_app(site.ports[0]).send_task("measure", [["x" * size]])), size)


@case(most=30)
def celery_result(site):
    size = site.scaled(1_100_000)
    expect(celery_answer(site, celery_app(site.ports[0]).send_task("make", [size])), "x" * size)


@case(most=1.3)
def celery_chord(site):
    """The callback's message has all results in Base64, and is one value."""
    tasks = celery_app(site.ports[0]).tasks
    count = site.scaled(20)
    result = celery.chord([tasks["make"].s(900_000) for _ in range(count)])(tasks["measure"].s())
    expect(celery_answer(site, result), count * 900_000)


@case(most=25)
def ccache(site):
    Path("large.c").write_text(f"char table[{site.scaled(1_200_000)}] = {{1}};\n")
    for name, port in ("first", site.ports[0]), ("second", site.ports[-1]):
        storage = f"{url(port)}|connect-timeout=10000"
        settings = {"CCACHE_DIR": os.path.abspath(name), "CCACHE_REMOTE_STORAGE": storage, "CCACHE_NOCOMPRESS": "1"}
        run("ccache", "gcc", "-c", "large.c", env=os.environ | settings)
    statistics = run("ccache", "--print-stats", env=os.environ | settings)
    assert "direct_cache_hit\t1" in statistics or "preprocessed_cache_hit\t1" in statistics, statistics


def fill_source(site, size):
    source = connect(site.options.source)
    source.flushall()
    source.rpush("jobs", *range(1000), os.urandom(size))
    return source


@case(most=30, at_redis=False)
def import_list(site):
    source = fill_source(site, site.scaled(1_100_000))
    site.toystore("import", url(site.options.source), "--atomic-port")
    expect(site.worker.lrange("jobs", 0, -1), source.lrange("jobs", 0, -1))


# At the scale 1, the remaining cases are at the limits.


@case(most=1)
def largest_jobs(site):
    send_message(site, site.scaled(32 * MIB))
    laravel(site, 1, site.scaled(32 * MIB))


@case(most=1)
def largest_commands(site):
    value = os.urandom(site.scaled(32 * MIB))
    count = site.scaled(1_000_000)
    for client in site.clients:
        client.rpush("jobs", *[value] * 4)
        expect(client.eval("return redis.call('lpop', 'jobs', 4)", 0), [value] * 4)
        expect(client.rpush("numbers", *range(count)), count)
        client.delete("numbers")


@case(most=1, at_redis=False)
def largest_copies(site):
    size = site.scaled(32 * MIB)
    source = fill_source(site, size)
    with process(site.options.toystore, "import", url(site.options.source), "--atomic-port", "--follow") as follower:
        for length in 1001, 1002:
            deadline = time.monotonic() + PATIENCE
            while site.worker.llen("jobs") < length:
                assert follower.poll() is None and time.monotonic() < deadline, "the jobs do not arrive"
                time.sleep(0.2)
            if length == 1001:
                source.rpush("jobs", os.urandom(size))
        follower.terminate()
        expect(follower.wait(PATIENCE), 0)
    site.toystore("export", "export.jsonl", "--atomic-db", 0)
    site.toystore("import", "export.jsonl", "--atomic-db", 1, "--replace")
    site.toystore("backup", "backup")
    site.toystore("restore", "backup", "--atomic-db", 0, "--as", 2, "--replace")
    connect(site.ports[0], 3).restore("jobs", 0, site.worker.dump("jobs"), replace=True)
    for number in range(4):
        expect(connect(site.ports[1], number).lrange("jobs", 0, -1), source.lrange("jobs", 0, -1))


@case(most=1, at_redis=False)
def little_memory(site):
    small = connect(site.options.small)
    small.flushdb()
    source = fill_source(site, site.scaled(32 * MIB))
    small.restore("jobs", 0, source.dump("jobs"))
    expect(small.eval("return redis.call('rpoplpush', 'jobs', 'taken')", 0), source.rpop("jobs"))
    refused("--redis-atomic-value-size", small.set, "key", bytes(5 * MIB))
    refused("--memory-limit", small.set, "key", bytes(20 * MIB))
    small.set("key", bytes(3 * MIB))
    refused("--memory-limit", small.mget, ["key"] * 7)


@case(most=1, at_redis=False)
def endless_script(site):
    """While it runs, another database and the shared port take writes."""
    other = connect(site.options.small, 2)
    shared = connect(site.options.small - 1)
    with ThreadPoolExecutor() as pool:
        script = pool.submit(refused, "time-limit", connect(site.options.small, 1).eval, "while true do end", 0)
        rounds = 0
        while not script.done():
            time.sleep(0.2)
            other.incr("rounds")
            shared.hincrby("counts", "rounds")
            rounds += 1
        script.result()
    assert rounds > 3, f"only {rounds} rounds have passed the script"


def passes(function, site):
    try:
        with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
            site.producer.flushdb()
            if coroutine := function(site):
                asyncio.run(coroutine)
    except Exception:  # noqa: BLE001
        traceback.print_exc(limit=-6)
        return False
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name in "--redis", "--nodes":
        parser.add_argument(name, type=lambda text: [int(port) for port in text.split()], default=[])
    parser.add_argument("--source", type=int, help="the port of a Redis to import from")
    parser.add_argument("--small", type=int, help="the atomic port of a single node with 500 MiB")
    parser.add_argument("--toystore", type=os.path.abspath)
    parser.add_argument("--scales", default="1")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    if not set(options.cases) <= set(CASES):
        parser.error(f"the cases are: {' '.join(CASES)}")
    failures = 0
    for name in options.cases or CASES:
        function, most, at_redis = CASES[name]
        for scale in sorted({min(float(text), most) for text in options.scales.split()}):
            for target, ports in ("Redis", options.redis if at_redis else []), ("Toystore", options.nodes):
                if ports:
                    began = time.monotonic()
                    verdict = "works" if passes(function, Site(ports, scale, options)) else "FAILS"
                    failures += verdict != "works"
                    print(f"{name} x {scale:g} {verdict} at {target} ({time.monotonic() - began:.1f} s)", flush=True)
    sys.exit(failures > 0)


if __name__ == "__main__":
    main()
