"""HTTP and Redis clients at two sites. They repeat no request, and name no quorum unless their caller does."""

import base64
import json
import os
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

TIMEOUT = 120


class Wrong(Exception):
    pass


def expect(found, expected, what):
    if found != expected:
        raise Wrong(f"{what}: {found!r} instead of {expected!r}")


def eventually(check, *arguments, deadline=None):
    """Repeats a check until it passes, for a minute or until the deadline."""
    deadline = deadline or time.monotonic() + 60
    while True:
        try:
            return check(*arguments)
        except Wrong:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.3)


def for_each(function, items):
    with ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


class Node:
    def __init__(self, name, address):
        host, port = address.split(":")
        self.name, self.host, self.port = name, host, int(port)
        self.redis = self.connect(2, decode_responses=True)

    def connect(self, offset, **options):
        never = Retry(NoBackoff(), 0)
        return redis.Redis(self.host, self.port + offset, socket_timeout=TIMEOUT, retry=never, **options)

    def request(self, method, path, body=None, statuses=(200,), **headers):
        """Returns the response, and its body."""
        with closing(HTTPConnection(self.host, self.port + 1, timeout=TIMEOUT)) as connection:
            connection.request(method, path, body, {"Accept": "application/json", **headers})
            response = connection.getresponse()
            text = response.read().decode()
        if response.status not in statuses:
            raise Wrong(f"{method} {path} at {self.name} has the status {response.status}: {text.strip()}")
        return response, text

    def json(self, path):
        return json.loads(self.request("GET", path)[1])

    def put(self, key, value, query="", context=None):
        headers = {"X-Toystore-Context": context} if context else {}
        self.request("PUT", f"/v1/kv/{key}{query}", value, [204], **headers)

    def delete(self, key, query=""):
        self.request("DELETE", f"/v1/kv/{key}{query}", statuses=[204])

    def read(self, key, query=""):
        """Returns the sorted values of a key, and their context."""
        response, text = self.request("GET", f"/v1/kv/{key}{query}", statuses=[200, 300, 404])
        values = [text] if response.status == 200 else []
        if response.status == 300:
            values = [base64.b64decode(each["value"]).decode() for each in json.loads(text) if "value" in each]
        return sorted(values), response.getheader("X-Toystore-Context")

    def has(self, key, values, query=""):
        expect(self.read(key, query)[0], values, f"{key}{query} at {self.name}")

    def keys(self, query):
        page = self.json(f"/v1/keys?{query}")
        keys = page["keys"]
        while "next" in page:
            page = self.json(f"/v1/keys?{query}&after={page['next']}")
            keys += page["keys"]
        return sorted(each["key"] for each in keys)

    def call(self, operation, **parameters):
        headers = {"X-Amz-Target": f"DynamoDB_20120810.{operation}"}
        return self.request("POST", "/", json.dumps(parameters), **headers)[1]

    def sees_six_equal_copies(self, key):
        """Looks at the copies without repairing them."""
        copies = [each["state"] for each in self.json(f"/v1/explain/{key}")["replicas"] if each["role"] == "owner"]
        expect(copies, ["current"] * 6, f"the copies of {key}")


nodes = [Node(f"n{index}", address) for index, address in enumerate(os.environ["NODES"].split(), 1)]
east, west = nodes[:3], nodes[3:]
sites = {"east": east, "west": west}


def await_agreement(keys):
    deadline = time.monotonic() + 60
    for_each(lambda key: eventually(east[0].sees_six_equal_copies, key, deadline=deadline), keys)
