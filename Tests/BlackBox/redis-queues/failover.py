"""The clients of redis-queue-failover.sh. Usage: failover.py PORT FOLDER (load COUNT | verify | refused)

Files in the folder connect the load with the script. The load writes the number of jobs to `progress`, and runs at full
speed while `hurry` exists. Once `finish` exists and COUNT jobs are done, it writes what was acknowledged to
`expected.json`, and verifies it. It needs empty databases.
"""

import json
import os
import random
import sys
import threading
import time
from collections import Counter
from pathlib import Path

import redis

port, folder = int(sys.argv[1]), Path(sys.argv[2])
# With all databases in use, each node is very likely to coordinate some.
DATABASES = range(16)
ACCOUNTS = [f"account:{number}" for number in range(12)]
OPENING_BALANCE = 1000
PATIENCE = 60
# Three times the default timeout of a node.
SLOWEST_REFUSAL = 15
TRANSFER = """
redis.call('DECRBY', KEYS[1], ARGV[1])
redis.call('INCRBY', KEYS[2], ARGV[1])
return redis.call('INCR', KEYS[3])
"""
# The seconds that each command has taken, and each job from its push to its pop.
pauses = []


class Client:
    """A bare connection of redis-py. It never repeats a command, and does not disguise a failure as a WatchError."""

    def __init__(self, database, timeout=PATIENCE):
        self.database = database
        self.connection = redis.Connection(
            host="127.0.0.1", port=port, db=database, protocol=2, socket_timeout=timeout, decode_responses=True
        )

    def wait(self, *command):
        try:
            self.connection.send_command(*command)
            return self.connection.read_response()
        except redis.RedisError as error:
            error.add_note(f"at {command[0]}")
            raise

    def call(self, *command):
        begun = time.monotonic()
        reply = self.wait(*command)
        pauses.append((time.monotonic() - begun, f"{command[0]} in database {self.database}"))
        return reply


def spawn(database, function, *arguments):
    thread = threading.Thread(target=function, args=arguments, name=f"database {database}", daemon=True)
    thread.start()
    return thread


def end_at_once(failure):
    """Ends the process at the first failure of any thread."""
    notes = " ".join(getattr(failure.exc_value, "__notes__", []))
    os.write(2, f"{failure.thread.name}: {failure.exc_value!r:.500} {notes}\n".encode())
    os._exit(1)


def join(threads):
    for thread in threads:
        thread.join(2 * PATIENCE)
        assert not thread.is_alive(), f"{thread.name}: a client is still waiting"


def number_of(job):
    return int(job.split()[0])


class Load:
    """The clients of one database, and what was acknowledged to them."""

    def __init__(self, database, interval, stopped):
        self.database, self.interval, self.stopped = database, interval, stopped
        self.push_times, self.popped, self.moved, self.transfers = [], [], [], []
        Client(database).call("MSET", *(word for account in ACCOUNTS for word in (account, OPENING_BALANCE)))
        self.threads = [
            spawn(database, self.produce),
            spawn(database, self.consume, self.popped, "BLPOP", "jobs", 0),
            spawn(database, self.consume, self.moved, "BLMOVE", "jobs", "moved", "LEFT", "RIGHT", 0),
            spawn(database, self.stay_blocked),
            spawn(database, self.transfer_by_transaction),
            spawn(database, self.transfer_by_script),
        ]

    def turns(self, interval):
        while not self.stopped.is_set():
            yield
            deadline = time.monotonic() + random.uniform(0, 2 * interval)
            while time.monotonic() < deadline and not (folder / "hurry").exists():
                time.sleep(0.05)

    def produce(self):
        client = Client(self.database)
        for number, _ in enumerate(self.turns(self.interval)):
            self.push_times.append(time.monotonic())
            client.call("RPUSH", "jobs", f"{number} ".ljust(100, "x"))
        client.call("RPUSH", "jobs", "end", "end")
        client.call("RPUSH", "idle", "end")

    def consume(self, taken, *command):
        client = Client(self.database)
        while (reply := client.wait(*command)) not in ("end", ["jobs", "end"]):
            assert reply, f"{command[0]} has stopped waiting"
            job = reply[1] if command[0] == "BLPOP" else reply
            number, previous = number_of(job), number_of(taken[-1]) if taken else -1
            assert number > previous, f"{command[0]} has returned job {number} after job {previous}"
            pauses.append((time.monotonic() - self.push_times[number], f"a job in database {self.database}"))
            taken.append(job)

    def stay_blocked(self):
        reply = Client(self.database, timeout=None).wait("BLPOP", "idle", 0)
        assert reply == ["idle", "end"], f"the BLPOP that waits through all faults has returned {reply}"

    def random_transfers(self, accounts):
        return ((*random.sample(accounts, 2), random.randint(1, 100)) for _ in self.turns(4 * self.interval))

    def transfer_by_transaction(self):
        client = Client(self.database)
        count = 0
        for source, target, amount in self.random_transfers(ACCOUNTS):
            client.call("WATCH", source, target)
            balances = dict(zip(ACCOUNTS, map(int, client.call("MGET", *ACCOUNTS)), strict=True))
            assert sum(balances.values()) == OPENING_BALANCE * len(ACCOUNTS), f"the sum has changed: {balances}"
            client.call("MULTI")
            client.call("SET", source, balances[source] - amount)
            client.call("SET", target, balances[target] + amount)
            client.call("INCR", "transactions")
            if (reply := client.call("EXEC")) is not None:
                count += 1
                assert reply == ["OK", "OK", count], f"transaction {count} has returned {reply}"
                self.transfers.append((source, target, amount))
        assert count, "every transaction was aborted"

    def transfer_by_script(self):
        client = Client(self.database)
        script = client.call("SCRIPT", "LOAD", TRANSFER)
        # With all accounts, scripts at full speed would abort every transaction.
        for count, (source, target, amount) in enumerate(self.random_transfers(ACCOUNTS[:3]), 1):
            reply = client.call("EVALSHA", script, 3, source, target, "scripts", amount)
            assert reply == count, f"script {count} has returned {reply}"
            self.transfers.append((source, target, amount))

    def outcome(self):
        """Checks that each job was taken once, and returns what the database must contain."""
        pushed, taken = Counter(range(len(self.push_times))), Counter(map(number_of, self.popped + self.moved))
        assert taken == pushed, (
            f"database {self.database}: lost jobs {list(pushed - taken)}, repeated jobs {list(taken - pushed)}"
        )
        balances = dict.fromkeys(ACCOUNTS, OPENING_BALANCE)
        for source, target, amount in self.transfers:
            balances[source] -= amount
            balances[target] += amount
        return {"moved": [*self.moved, "end"], "balances": list(balances.values()), "transfers": len(self.transfers)}


def load(count):
    count, done, stopped = int(count), 0, threading.Event()
    jobs_per_second = max(count / 60, 20)
    loads = [Load(database, len(DATABASES) / jobs_per_second, stopped) for database in DATABASES]
    deadline = time.monotonic() + 1800
    while done < count or not (folder / "finish").exists():
        assert time.monotonic() < deadline, "the load has not finished in half an hour"
        time.sleep(0.05)
        done = len(loads) * min(len(each.popped) + len(each.moved) for each in loads)
        (folder / "progress.new").write_text(str(done))
        (folder / "progress.new").replace(folder / "progress")
    stopped.set()
    join(thread for each in loads for thread in each.threads)
    (folder / "expected.json").write_text(json.dumps([each.outcome() for each in loads]))
    seconds, what = max(pauses)
    verify()
    jobs, transfers = sum(len(each.push_times) for each in loads), sum(len(each.transfers) for each in loads)
    print(f"{jobs} jobs and {transfers} transfers without an error; the longest pause was {seconds:.2f} s, for {what}")


def verify():
    """Checks that the databases contain exactly what was acknowledged."""
    for database, expected in enumerate(json.loads((folder / "expected.json").read_text())):
        client = Client(database)
        assert client.call("EXISTS", "jobs", "idle") == 0, f"database {database}: a queue is not empty"
        assert client.call("LRANGE", "moved", 0, -1) == expected.pop("moved"), (
            f"database {database}: the list of moved jobs differs from the replies to BLMOVE"
        )
        actual = {
            "balances": list(map(int, client.call("MGET", *ACCOUNTS))),
            "transfers": sum(map(int, client.call("MGET", "transactions", "scripts"))),
        }
        assert actual == expected, f"database {database}: has {actual}, but {expected} was acknowledged"


def refused():
    """Checks that a write and a read get an error reply in each database. A closed connection does not count."""
    errors = []

    def attempt(database, *command):
        try:
            reply = Client(database, SLOWEST_REFUSAL).call(*command)
        except redis.ResponseError as error:
            errors.append(error)
        else:
            raise AssertionError(f"without a majority, {command[0]} has returned {reply}")

    begun = time.monotonic()
    commands = ("RPUSH", "refused", "job"), ("LLEN", "moved")
    join([spawn(database, attempt, database, *command) for database in DATABASES for command in commands])
    print(f"without a majority, commands fail within {time.monotonic() - begun:.1f} s: {errors[0]}")


threading.excepthook = end_at_once
{"load": load, "verify": verify, "refused": refused}[sys.argv[3]](*sys.argv[4:])
