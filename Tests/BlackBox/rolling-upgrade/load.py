"""Reads and writes at nodes until SIGTERM, then reads every key from all replicas. Usage: load.py BASE_PORT…

Each key has one writer, which reads it from a strict majority, and then replaces or deletes what it has read.
"""

import base64
import http.client
import itertools
import json
import random
import signal
import sys
import time

PORTS = [int(each) for each in sys.argv[1:]]
COMMON_KEYS = 50
serial = itertools.count()


class Unserved(Exception):
    """A request has failed. A write may have taken effect nevertheless."""


def perform(port, **operation):
    connection = http.client.HTTPConnection("127.0.0.1", port + 1, timeout=30)
    try:
        body = json.dumps([{"sloppy": False, **operation}])
        connection.request("POST", "/v1/kv:batch", body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        content = response.read()
    except (OSError, http.client.HTTPException) as error:
        raise Unserved(error) from error
    finally:
        connection.close()
    answer = json.loads(content)[0] if response.status == 200 else {"status": response.status}
    if answer["status"] >= 500:
        raise Unserved(answer)
    assert answer["status"] < 400 or (answer["status"], operation["op"]) == (404, "get"), (operation, answer)
    return answer


class Key:
    def __init__(self, name):
        self.name = name
        # Values that were sent, and that no acknowledged write has replaced.
        self.possible = set()
        # A read has one of these. None stands for a delete, which may leave nothing.
        self.newest = {None}

    def read(self, port, **options):
        answer = perform(port, op="get", key=self.name, **options)
        values = {base64.b64decode(each["value"]).decode() for each in answer.get("values", [])}
        assert values <= self.possible, f"{self.name}: {values - self.possible} has come back, at port {port}"
        assert values & self.newest or None in self.newest, f"{self.name}: {self.newest} is lost, at port {port}"
        return values, answer.get("context", "none")

    def write(self, port, value):
        values, context = self.read(random.choice(PORTS))
        self.newest.add(value)
        if value is None:
            perform(port, op="delete", key=self.name, context=context)
        else:
            self.possible.add(value)
            perform(port, op="put", key=self.name, context=context, value=base64.b64encode(value.encode()).decode())
        self.possible -= values
        self.newest = {value}


def stop(*_):
    global is_running
    is_running = False


is_running = True
signal.signal(signal.SIGTERM, stop)
keys = [Key(f"key-{number}") for number in range(COMMON_KEYS)]
acknowledged = 0
while is_running:
    # Most writes go to a few keys. The others are for new keys, which must last to the end.
    if is_new := random.random() < 0.3:
        keys.append(Key(f"key-{len(keys)}"))
    key, port = keys[-1 if is_new else random.randrange(COMMON_KEYS)], random.choice(PORTS)
    try:
        key.write(port, f"value {next(serial)}" if is_new or random.random() < 0.7 else None)
    except Unserved:
        time.sleep(0.01)
        continue
    acknowledged += 1
    print(f"served by {port}", flush=True)

for key in keys:
    key.read(random.choice(PORTS), r="all")
print(f"{acknowledged} writes to {len(keys)} keys were acknowledged, and none is lost")
