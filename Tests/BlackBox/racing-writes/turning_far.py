"""Lets puts race while n3 turns far. Usage: turning_far.py PROXY_PID HOST:PORT HOST:PORT HOST:PORT

Puts are slow here even in a calm cluster, so only slow health checks and a status with a problem excuse a wrong round.
"""

import json
import math
import os
import random
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import AVOIDANCE, TIMEOUT, Cluster, expect
from races import after

LANES = 16
VALUES = ["one", "two", "three", "four", "five"]
# With the round trip of 50 ms, such a stall makes a coordinator silent.
STALL = 0.05
# The seconds from the first note about the far member until every node has long followed it.
AFTERMATH = 8
# The seconds for which some put has to wait. Without the pause, one change leaves a sibling too seldom to be noticed.
PAUSE = 0.3

proxy, addresses = int(sys.argv[1]), sys.argv[2:]
end = time.monotonic() + 3 * TIMEOUT
durations = []


def put(node, key, value):
    began = time.monotonic()
    node.put(key, value)
    durations.append(time.monotonic() - began)


def one_put_stays(cluster, _):
    key = cluster.new_key(first_owner=cluster.nodes[2])
    # The puts are spread over a round trip, so that the change of the coordinator can fall between them.
    cluster.race(*((after, random.uniform(0, 60), put, random.choice(cluster.nodes), key, each) for each in VALUES))
    expect(cluster.nodes[0].values(key), *([each] for each in VALUES))


def play_rounds():
    """Returns when each round began and ended, and what was wrong."""
    cluster, rounds = Cluster(addresses, stall=math.inf), []
    while (began := time.monotonic()) < end:
        error = cluster.play(one_put_stays, 0)
        rounds.append((began, time.monotonic(), error))
    return rounds


def watch():
    """Sets the end of the race. Returns the times at which the cluster was not calm, and whether n3 is far."""
    global end
    nodes, troubles, is_far = Cluster(addresses).nodes, [], False
    while (began := time.monotonic()) < end:
        time.sleep(0.01)
        statuses = [json.loads(node.request("GET", "/v1/cluster")[1]) for node in nodes]
        if time.monotonic() - began >= STALL or any(status.get("problems") for status in statuses):
            troubles.append((began, time.monotonic()))
        if not is_far and any("n3 is far from" in note for note in statuses[0].get("notes", [])):
            is_far, end = True, time.monotonic() + AFTERMATH
    return troubles, is_far


with ThreadPoolExecutor(LANES) as pool:
    lanes = [pool.submit(play_rounds) for _ in range(LANES)]
    os.kill(proxy, signal.SIGUSR1)
    troubles, is_far = watch()
rounds = [each for lane in lanes for each in lane.result()]
errors = [
    (error, any(start < ended and began - AVOIDANCE < stop for start, stop in troubles))
    for began, ended, error in rounds
    if error
]
wrong = [error for error, is_excused in errors if not is_excused]
excused = len(errors) - len(wrong)
print(f"{len(wrong)} of {len(rounds)} rounds are wrong, and {excused} more while the cluster was not calm")
if wrong:
    sys.exit(f"the first has {wrong[0]}")
if not is_far:
    sys.exit("n3 never counts as far")
print(f"the longest put took {max(durations):.2f} s")
sys.exit(0 if max(durations) >= PAUSE else "no put has waited for the change of its coordinator")
