"""checks.py sides|link TOYSTORE CONTROL_PORT HOST:PORT…: the clients of cut.sh.

Each case is a generator. It yields before the cut, between the commands of the two sides, and before the cut ends.
"""

import json
import socket
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from cluster import Cluster, Wrong, expect

PART, TOYSTORE, CONTROL = sys.argv[1:4]
NODES = Cluster(sys.argv[4:]).nodes
SMALL, LARGE = NODES[0], NODES[3]
KEYS_OF_EACH_KIND = 4
# More than the 5 s by which an atomic write may be stamped early.
PAUSE = 8


def order(command):
    with socket.create_connection(("127.0.2.1", int(CONTROL))) as connection:
        connection.sendall(f"{command}\n".encode())
        connection.recv(100)


def find_key(has_owners):
    while True:
        key = uuid.uuid4().hex
        if has_owners([owner["name"] for owner in json.loads(LARGE.request("GET", f"/v1/locate/{key}")[1])["owners"]]):
            return key


def write(node, method, key, body=None, **headers):
    """Returns whether a write was acknowledged."""
    return node.request(method, f"/v1/kv/{key}", body, **headers)[0].status == 204


def redis(node, command):
    """Returns the reply, or False if the command is refused."""
    with suppress(Wrong):
        return node.redis(command)
    return False


def succeeds(node, *arguments):
    call = [TOYSTORE, *arguments, "--node", f"{node.host}:{node.port}"]
    return subprocess.run(call, capture_output=True, check=False).returncode == 0


def passes_once(attempt):
    yield
    first = attempt(SMALL)
    yield
    expect(first + attempt(LARGE), 1)


def a_name_is_taken_once(key):
    yield from passes_once(lambda node: write(node, "PUT", key, "mine", **{"If-None-Match": "*"}))


def a_tag_passes_once(key):
    LARGE.put(key, "old", "?w=all")
    tag = LARGE.send("GET", key, statuses=[200])[0].getheader("ETag")
    yield from passes_once(lambda node: write(node, "PUT", key, "new", **{"If-Match": tag}))


def the_command_takes_a_name_once(key):
    yield from passes_once(lambda node: succeeds(node, "put", key, "mine", "--if-absent", "--quiet"))


def a_token_is_taken_once(key):
    LARGE.put(key, "token", "?w=all")
    yield from passes_once(lambda node: redis(node, f"GETDEL {key}") == "token")


def follows(key, first, second, results):
    """Sends two commands to the two sides. If the first is acknowledged, the key has to end with one of the results."""
    yield
    is_done = redis(first[0], first[1]) in ("OK", 1)
    yield
    redis(second[0], second[1])
    yield
    if is_done:
        expect(LARGE.redis(f"GET {key}"), *results)


def renewal(command, result, writer, renewer):
    def case(key):
        LARGE.put(key, "old", "?w=all")
        yield from follows(key, (writer, command.format(key)), (renewer, f"EXPIRE {key} 3600"), [result])

    side = "small" if writer is SMALL else "large"
    case.__name__ = f"a renewal does not undo {command.split()[0]} at the {side} side"
    return case


def a_reset_of_a_counter_is_not_lost(key):
    LARGE.redis(f"INCRBY {key} 100")
    LARGE.values(key)
    yield from follows(key, (SMALL, f"SET {key} 0"), (LARGE, f"INCR {key}"), ["0", "1"])


def an_acknowledged_delete_removes_the_value(key):
    LARGE.put(key, "old", "?w=all")
    yield
    is_done = write(SMALL, "DELETE", key)
    yield
    yield
    expect(LARGE.values(key), [] if is_done else ["old"])


def puts_stay_available(key):
    yield
    expect([write(node, "PUT", key, "new") for node in (SMALL, LARGE)], [True, True])


def report(name, errors):
    wrong = [error for error in errors if error]
    print(f"{'FAILED' if wrong else 'ok'}: {name}: {len(wrong)} of {len(errors)} are wrong", *wrong[:1], flush=True)
    return not wrong


def await_health(node):
    deadline = time.monotonic() + 120
    while not succeeds(node, "status", "--check"):
        assert time.monotonic() < deadline, "the cluster does not become healthy"
        time.sleep(0.5)


def cut_between_sides():
    cases = [
        a_name_is_taken_once,
        a_tag_passes_once,
        the_command_takes_a_name_once,
        a_token_is_taken_once,
        *(
            renewal(command, result, *sides)
            for command, result in (("SET {} new", "new"), ("DEL {}", None))
            for sides in ((SMALL, LARGE), (LARGE, SMALL))
        ),
        a_reset_of_a_counter_is_not_lost,
        an_acknowledged_delete_removes_the_value,
        puts_stay_available,
    ]
    # The small side has none, one or two of a key's owners.
    runs = [
        (case, case(find_key(lambda names, count=count: len({"n1", "n2"} & set(names)) == count)))
        for case in cases
        for count in (0, 1, 2) * KEYS_OF_EACH_KIND
    ]
    errors = {}

    def advance(run):
        try:
            next(run, None)
        except Wrong as error:
            errors[run] = error

    def step():
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(advance, (run for _, run in runs)))

    step()
    order("cut")
    time.sleep(2 * PAUSE)
    step()
    time.sleep(PAUSE)
    step()
    order("heal")
    for node in (SMALL, LARGE):
        await_health(node)
    step()
    results = [
        report(case.__name__.replace("_", " "), [errors.get(run) for each, run in runs if each is case])
        for case in cases
    ]
    return all(results)


def delete_during_put(key):
    """n2 puts a value over one that it has missed. A client reads that, and deletes it at n1."""
    n1, n2, n3 = NODES[:3]
    if not write(n1, "PUT", key, "old"):
        return None
    with ThreadPoolExecutor(1) as pool:
        put = pool.submit(write, n2, "PUT", key, "new")
        while True:
            has_ended = put.done()
            values, context = n3.read(key, "?r=1")
            if "new" in values:
                return key if write(n1, "DELETE", key, **{"X-Toystore-Context": context}) else None
            if has_ended:
                return None


def cut_one_link():
    keys = [find_key(lambda names: set(names) == {"n1", "n2", "n3"} and names[0] != "n3") for _ in range(24)]
    order("cut")
    with ThreadPoolExecutor(3) as pool:
        deleted = [key for key in pool.map(delete_during_put, keys) if key]
    order("heal")
    await_health(NODES[2])
    assert deleted, "no round has deleted its value"
    return report("a deleted value stays deleted", ["new" in LARGE.values(key) and key for key in deleted])


sys.exit(not {"sides": cut_between_sides, "link": cut_one_link}[PART]())
