"""checks.py NAME:HTTP_PORT:PID…: the checks of atomic-http.sh. The last one kills two of the five nodes."""

import json
import os
import signal
import sys
import time
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from itertools import count
from typing import NamedTuple

MEMBERS = {name: (int(port), int(pid)) for name, port, pid in (member.split(":") for member in sys.argv[1:])}
NODES = list(MEMBERS)
ABSENT = {"If-None-Match": "*"}


class Answer(NamedTuple):
    status: int
    atomic: str
    text: str
    headers: dict

    @property
    def matching(self):
        return {"If-Match": self.headers["ETag"]}


def ask(method, path, headers=None, body=None, at="n1"):
    with closing(HTTPConnection("127.0.0.1", MEMBERS[at][0], timeout=90)) as connection:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        atomic = response.getheader("X-Toystore-Atomic")
        return Answer(response.status, atomic, response.read().decode(), dict(response.getheaders()))


def key(method, name, query="", headers=None, body=None, at="n1"):
    return ask(method, f"/v1/kv/{name}?timeout=20s&{query}", headers, body, at)


def read(name):
    return key("GET", name, "sloppy=false")


def at_once(action, nodes=NODES * 2):
    """Calls action(number, node) concurrently."""
    with ThreadPoolExecutor(len(nodes)) as pool:
        return list(pool.map(action, range(len(nodes)), nodes))


def race(method, name, headers):
    """Returns the only write that succeeds."""
    answers = at_once(lambda number, node: key(method, name, "", headers, str(number) * (method == "PUT"), node))
    assert sorted(answer[:2] for answer in answers) == [(204, "true")] + [(412, "true")] * 9, answers
    [number] = (number for number, answer in enumerate(answers) if answer.status == 204)
    found = read(name)
    assert (found.status, found.text) == (200, str(number)) if method == "PUT" else found.status == 404, found
    return answers[number]


def a_race_has_one_winner():
    for name in ("lock1", "lock2", "lock3"):
        created = race("PUT", name, ABSENT)
        race("PUT", name, created.matching)
        race("DELETE", name, read(name).matching)
        assert key("DELETE", name, "", ABSENT)[:2] == key("DELETE", name, "atomic=true")[:2] == (204, "true")


def concurrent_increments_add_up():
    sums = at_once(lambda _, node: [key("POST", "sum", "increment=1", at=node).text for _ in range(20)])
    assert sorted(int(text) for texts in sums for text in texts) == list(range(1, 201)), sums
    assert read("sum").text == "200"


def an_increment_has_conditions_and_sets_only_the_first_expiry():
    first = key("POST", "visits", "increment=5&ttl=1h")
    second = key("POST", "visits", "increment=-7&ttl=2h", first.matching)
    assert second[:3] == (200, "true", "-2"), second
    assert second.headers["X-Toystore-Expires"] == first.headers["X-Toystore-Expires"]
    assert key("POST", "visits", "increment=1", first.matching)[:2] == (412, "true")
    assert key("PUT", "visits", "return=body", second.matching, "0")[:3] == (200, "true", "0")


def an_increment_changes_nothing_but_a_number():
    for name, values, reason in [("text", ["x"], "not an integer"), ("full", [str(2**63 - 1)], "overflow"),
                                 ("siblings", ["1", "2"], "concurrent values")]:
        for value in values:
            key("PUT", name, "w=all", {"X-Toystore-Context": "none"}, value)
        before = read(name)
        refused = key("POST", name, "increment=1")
        assert refused.status == 409 and reason in refused.text and "not-applied" in refused.text, refused
        assert read(name).matching == before.matching
        assert key("PUT", name, "", before.matching, "3")[:2] == (204, "true")
        assert read(name).text == "3"


def a_batch_keeps_the_order_within_a_key():
    create = {"op": "put", "key": "batch", "value": "MTA=", "ifNoneMatch": "*"}
    add = {"op": "increment", "key": "batch", "increment": 1}
    operations = [create, add, create, add, {"op": "delete", "key": "batch", "atomic": True}, add]
    results = json.loads(ask("POST", "/v1/kv:batch", {"Content-Type": "application/json"}, json.dumps(operations)).text)
    assert [(result["status"], result["atomic"]) for result in results] == [
        (status, True) for status in (204, 200, 412, 200, 204, 200)], results
    assert [b64decode(result["values"][0]["value"]) for result in results[1::2]] == [b"11", b"12", b"1"]


def owners(name):
    return [owner["name"] for owner in json.loads(ask("GET", f"/v1/locate/{name}").text)["owners"]]


def without_a_majority_only_plain_writes_go_on():
    left, *killed = owners("voted")
    fresh = (name for name in map(str, count()) if set(killed) <= set(owners(name)))
    usual, plain, insisting = next(fresh), next(fresh), next(fresh)
    voted = key("PUT", "voted", "", ABSENT, "1")
    assert key("GET", "voted", "r=all").text == "1"
    for name in killed:
        os.kill(MEMBERS[name][1], signal.SIGKILL)
    deadline = time.monotonic() + 60
    while json.loads(ask("GET", "/readyz", at=left).text).get("quorum", True):
        assert time.monotonic() < deadline, "the node does not miss the others"
        time.sleep(0.1)

    answers = [key("PUT", plain, "atomic=false", ABSENT, "1", left) for _ in range(2)]
    assert [answer[:2] for answer in answers] == [(204, "false"), (412, "false")], answers
    for refused in (
        key("PUT", usual, "", ABSENT, "1", left),
        key("PUT", "voted", "", None, "2", left),
        key("PUT", insisting, "atomic=true", ABSENT, "1", left),
        key("POST", insisting, "increment=1", at=left),
        key("PUT", "voted", "", voted.matching, "2", left),
    ):
        assert refused.status == 503 and json.loads(refused.text)["outcome"] == "not-applied", refused
    assert key("GET", insisting, "r=1", at=left).status == 404
    assert key("GET", "voted", at=left).text == "1"


for check in (
    a_race_has_one_winner,
    concurrent_increments_add_up,
    an_increment_has_conditions_and_sets_only_the_first_expiry,
    an_increment_changes_nothing_but_a_number,
    a_batch_keeps_the_order_within_a_key,
    without_a_majority_only_plain_writes_go_on,
):
    check()
    print("ok:", check.__name__.replace("_", " "), flush=True)
