"""Serves the dashboard's files from the disk, with a made-up cluster in which a member joins and another may be down.

Run it to work on the overview without a Swift build: it prints its address.
"""

import json
import math
import random
import threading
import time
from datetime import datetime, timezone
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PAGE = Path(__file__).resolve().parents[3] / "Modules/Interfaces/NodeHTTPAPI/Dashboard/Page"
PARTITIONS = 1024
INTERVAL = 2
HOSTILE_NAME = "<img src=x onerror=alert(1)>" + "x" * 100
USAGE = [
    dict(kind="database", name="2", requestsPerSecond=1250, errorsPerSecond=0.5, failuresPerSecond=12,
         p99Microseconds=8400, items=20_000, bytes=3 << 20),
    dict(kind="table", name=HOSTILE_NAME, requestsPerSecond=0, errorsPerSecond=0, failuresPerSecond=0),
]


def timestamp(seconds):
    return datetime.fromtimestamp(seconds, timezone.utc).isoformat(timespec="milliseconds")


class Cluster:
    """Members are spread over the zones in turn, and their names are also their IDs."""

    def __init__(self, names, zones, joining, senders, down=(), without_load=()):
        self.names, self.zones, self.joining, self.senders = names, zones, joining, senders
        self.down, self.without_load = list(down), without_load
        generator = random.Random(1)
        self.owners = [
            [generator.choice(names[zone :: len(zones)]) for zone in generator.sample(range(len(zones)), 3)]
            for _ in range(PARTITIONS)]
        self.owned = {name: sum(name in owners for owners in self.owners) for name in names}

    def member(self, index, name, now):
        owned = self.owned[name]
        held = owned * 2 // 3 if name == self.joining else owned
        record = dict(
            id=name, name=name, address=f"10.0.0.{index + 1}:7400", zone=self.zones[index % len(self.zones)],
            weight=100, state="up", reachable=True, answered=True, partitionsOwned=owned, partitionsHeld=held,
            partitionsMissing=owned - held, keys=held * 9_000, bytes=held * 7_000_000, diskBytes=held * 9_000_000,
            hintsPending=140 if self.down and index % 30 == 0 else 0, version="0.3.0")
        if name in self.down:
            return record | dict(reachable=False, answered=False, downSeconds=754, keys=0, bytes=0, diskBytes=0)
        if name == self.joining:
            record |= dict(
                state="joining", partitionsHeld=0, partitionsMissing=owned, partitionsToMove=owned,
                partitionsCopied=held, inboundRate=12_000_000)
        if name not in self.without_load:
            requests = 900 * now + 4000 * math.sin(now / 31) + 900 * math.sin(now / 7 + index)
            noise = random.Random(f"{name} {now}")
            record["load"] = dict(
                gets=int(requests + noise.gauss(0, 40)), puts=int(requests / 3 + noise.gauss(0, 20)), failures=0,
                p50Microseconds=int(noise.gauss(560, 30)),
                p99Microseconds=int(noise.gauss(2600, 150) + 500 * math.cos(now / 31)))
        return record

    def status(self, now):
        share = self.owned[self.joining] * 7_000_000 / len(self.senders)
        transfers = [
            {"from": name, "to": self.joining, "bytes": share * 2 / 3, "bytesTotal": share, "etaSeconds": 95}
            for name in self.senders]
        reaping = dict(paused=False, revalidating=False, reapedKeys=1200)
        reports = [
            dict(name=name, paused=False, pendingComparisons=0, repairedKeys=2, scrubPercent=37, reaping=reaping)
            for name in self.names if name not in self.down]
        divergent = [dict(partition=100), dict(partition=700)] if self.down else []
        return dict(
            time=timestamp(now),
            cluster=dict(
                cluster="shop", epoch=214, partitions=PARTITIONS, replicas=3, self=self.names[0], transfers=transfers,
                usage=USAGE,
                archive=dict(
                    place="s3://backups/shop", window={"from": timestamp(now - 7 * 86_400), "to": timestamp(now - 4)},
                    lastPoint=dict(whole=True, ageSeconds=4)),
                problems=[dict(kind="unreachable", message=f"{name} cannot be reached: start or remove it")
                          for name in self.down],
                members=[self.member(index, name, now) for index, name in enumerate(self.names)]),
            repair=dict(
                divergentKeys=6 * len(divergent), partitions=divergent, asOfSeconds=12, tombstones=5300, quarantined=0,
                reapBlockedBy=self.down, unreported=self.down, members=reports))


def a_hundred_members():
    return Cluster(
        [f"n{number}" for number in range(1, 100)] + [HOSTILE_NAME], ["north", "south", "west", "east"],
        "n77", ["n60", "n3", "n42", "n14"], down=["n42"], without_load=["n6"])


class Handler(SimpleHTTPRequestHandler):
    def translate_path(self, path):
        return str(PAGE / (Path(path).name or "index.html"))

    def log_message(self, *_):
        pass

    def do_GET(self):
        if self.path == "/v1/ring":
            self.begin("application/json")
            ring = dict(partitions=PARTITIONS, replicas=3, owners=self.server.cluster.owners)
            self.wfile.write(json.dumps(ring).encode())
        elif self.path.startswith("/v1/databases"):
            self.begin("application/json")
            page = dict(keys=[], missing=[]) if "/keys" in self.path else dict(databases=[dict(name="0")])
            self.wfile.write(json.dumps(page).encode())
        elif self.path.startswith("/v1/events"):
            self.stream(self.server.cluster, time.time() - self.server.history_seconds)
        else:
            super().do_GET()

    def do_POST(self):
        """Answers the empty batch with which the page checks its access."""
        self.rfile.read(int(self.headers["Content-Length"]))
        self.begin("application/json")
        self.wfile.write(b"[]")

    def begin(self, media_type):
        self.send_response(200)
        self.send_header("Content-Type", media_type)
        self.end_headers()

    def send_event(self, name, data):
        self.wfile.write(f"event: {name}\ndata: {json.dumps(data)}\n\n".encode())

    def stream(self, cluster, now):
        """Sends the statuses of the past at once, and then one after each interval."""
        self.begin("text/event-stream")
        try:
            self.send_event("membership", dict(time=timestamp(now), message=f"{cluster.joining} has joined"))
            while True:
                self.send_event("status", cluster.status(now))
                now += INTERVAL
                time.sleep(max(0, now - time.time()))
        except ConnectionError:
            pass


def serve(cluster, history_seconds):
    """Serves in the background until the program ends, and returns the URL."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.cluster, server.history_seconds = cluster, history_seconds
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}/"


if __name__ == "__main__":
    print(serve(a_hundred_members(), history_seconds=300))
    threading.Event().wait()
