"""Clients of three nodes, and the rounds of a race.

A node passes over a coordinator that has been silent for 100 ms, and avoids it for up to two seconds. It also passes
over a member that is down, sick or far. A key can then have two coordinators, and siblings are allowed. A busy machine
causes all of this, so a wrong result counts only if the cluster was calm: since two seconds before its round, no
request has taken that long, and no status has shown such a member. Otherwise the round is repeated after a pause.
"""

import base64
import itertools
import json
import socket
import time
import uuid
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing, contextmanager
from http.client import HTTPConnection, HTTPException

TIMEOUT = 120
AVOIDANCE = 2
STATUS_INTERVAL = 0.5
# A case ends after so many wrong results in a cluster that was not calm.
EXCUSE_LIMIT = 10
ALL_COPIES = "?r=all&sloppy=false"


class Wrong(Exception):
    """A result that a healthy cluster must not give."""


class Lost(Wrong):
    """A result that no fault excuses."""


def expect(found, *allowed):
    if found not in allowed:
        raise Wrong(f"{found!r} instead of {' or '.join(map(repr, allowed))}")


class Node:
    def __init__(self, address, cluster):
        self.host, port = address.split(":")
        self.port, self.cluster = int(port), cluster

    def request(self, method, path, body=None, **headers):
        """Returns the response, and its body."""
        with closing(HTTPConnection(self.host, self.port + 1, timeout=TIMEOUT)) as connection:
            connection.request(method, path, body, {"Accept": "application/json", **headers})
            response = connection.getresponse()
            return response, response.read().decode()

    def send(self, method, key, query="", body=None, statuses=(204,), **headers):
        with self.cluster.timing():
            response, text = self.request(method, f"/v1/kv/{key}{query}", body, **headers)
        if response.status not in statuses:
            raise Wrong(f"{method} has the status {response.status}: {text.strip()}")
        return response, text

    def put(self, key, value, query="", context=None):
        self.send("PUT", key, query, value, **({"X-Toystore-Context": context} if context else {}))

    def delete(self, key, query=""):
        self.send("DELETE", key, query)

    def increment(self, key):
        return self.send("POST", key, "?increment=1", statuses=[200])[1]

    def read(self, key, query=""):
        """Returns the sorted values of a key, and their context."""
        response, text = self.send("GET", key, query, statuses=[200, 300, 404])
        values = [text] if response.status == 200 else []
        if response.status == 300:
            values = [base64.b64decode(each["value"]).decode() for each in json.loads(text)]
        return sorted(values), response.getheader("X-Toystore-Context")

    def values(self, key, query=ALL_COPIES):
        return self.read(key, query)[0]

    def redis(self, command):
        """Returns a reply that is a number, a line of text or nil."""
        with self.cluster.timing(), socket.create_connection((self.host, self.port + 2), TIMEOUT) as connection:
            connection.sendall(f"{command}\r\n".encode())
            with connection.makefile() as replies:
                line = replies.readline().strip()
                if line.startswith("$"):
                    return None if line == "$-1" else replies.readline().strip()
        if not line.startswith(("+", ":")):
            raise Wrong(f"{command.split()[0]} has the reply {line!r}")
        return int(line[1:]) if line[0] == ":" else line[1:]


class Cluster:
    """The nodes n1, n2 and n3. A request that takes `stall` seconds shows that the cluster is not calm."""

    def __init__(self, addresses, stall=0.1):
        self.nodes = [Node(each, self) for each in addresses]
        self.stall = stall
        self.pool = ThreadPoolExecutor(8)
        self.pending = []
        # Nothing is known about the time before.
        self.last_trouble = self.last_status = time.monotonic()

    @contextmanager
    def timing(self):
        began = time.monotonic()
        try:
            yield
        finally:
            if time.monotonic() - began >= self.stall:
                self.last_trouble = time.monotonic()

    def watch(self, nodes):
        for node in nodes:
            status = json.loads(node.request("GET", "/v1/cluster")[1])
            if status.get("problems") or any("is far from" in note for note in status.get("notes", [])):
                self.last_trouble = time.monotonic()
        self.last_status = time.monotonic()

    def new_key(self, first_owner):
        while True:
            key = f"race-{uuid.uuid4().hex}"
            owners = json.loads(first_owner.request("GET", f"/v1/locate/{key}")[1])["owners"]
            if owners[0]["name"] == f"n{self.nodes.index(first_owner) + 1}":
                return key

    def begin(self, function, *arguments):
        """Calls a function beside the caller. The round does not end before it has returned."""
        self.pending.append(self.pool.submit(function, *arguments))
        return self.pending[-1]

    def race(self, *calls):
        """Makes calls at once, each a function with its arguments, and returns their results."""
        return [each.result() for each in [self.begin(*call) for call in calls]]

    def play(self, case, number):
        """Plays a round, and returns what was wrong, if anything."""
        try:
            case(self, number)
        except (Wrong, OSError, HTTPException) as error:
            return error
        finally:
            wait(self.pending)
            self.pending.clear()
        return None

    def check(self, name, case, rounds):
        """Plays the rounds of a case, prints their counts, and returns whether the case holds."""
        right, wrong, excused = 0, [], 0
        for number in itertools.count():
            if right + len(wrong) == rounds or excused == EXCUSE_LIMIT:
                break
            if time.monotonic() - self.last_status > STATUS_INTERVAL:
                self.watch([self.nodes[number % len(self.nodes)]])
            began = time.monotonic()
            if not (error := self.play(case, number)):
                right += 1
                continue
            self.watch(self.nodes)
            if isinstance(error, Lost) or self.last_trouble < began - AVOIDANCE:
                wrong.append(error)
            else:
                excused += 1
                time.sleep(AVOIDANCE)
        line = f"{'FAILED' if wrong else 'ok'}: {name}: {len(wrong)} of {right + len(wrong)} rounds are wrong"
        line += f", and {excused} more while the cluster was not calm" if excused else ""
        print(line + (f"; the first has {wrong[0]}" if wrong else ""), flush=True)
        return not wrong
