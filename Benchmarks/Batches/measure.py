"""measure.py HTTP_PORT PID RUNS: prints the tables of Benchmarks/Batches/run."""

import json
import sys
from base64 import b64encode
from http.client import HTTPConnection
from pathlib import Path
from random import randbytes
from statistics import median

PORT, PID, RUNS = map(int, sys.argv[1:])
KEYS = [f"key{number}" for number in range(1000)]

# The method, the path, the body, and the status that is expected.
Request = tuple[str, str, bytes | None, int]


def cpu_milliseconds() -> float:
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{PID}/task").glob("*/schedstat")) / 1e6


def cost(requests: list[Request]) -> float:
    """Returns the node's CPU time for requests on one connection, in milliseconds."""
    connection = HTTPConnection("127.0.0.1", PORT)
    before = cpu_milliseconds()
    for method, path, body, status in requests:
        connection.request(method, path, body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        answer = response.read()
        if response.status != status or (status == 200 and b'"problem":' in answer):
            sys.exit(f"{method} {path}: {response.status} {answer[:300]!r}")
    spent = cpu_milliseconds() - before
    connection.close()
    return spent


def batch(body: str, status: int) -> list[Request]:
    return [("POST", "/v1/kv:batch", body.encode(), status)]


def compare(title: str, singles: list[Request], operations: list[dict[str, str]]) -> None:
    together = batch(json.dumps(operations), 200)
    pairs = [(cost(singles), cost(together)) for _ in range(RUNS)]
    singly, batched = (median(costs) for costs in zip(*pairs, strict=True))
    print(f"{title:32}{singly:9.1f}{batched:9.1f}{batched / singly:7.2f}", flush=True)


print(f"{'CPU time of the node, ms':32}{'singly':>9}{'batch':>9}{'ratio':>7}")
for size in (100, 11_500):
    value = randbytes(size)
    fields = {"op": "put", "value": b64encode(value).decode(), "contentType": "application/json"}
    puts: list[Request] = [("PUT", f"/v1/kv/{key}", value, 204) for key in KEYS]
    compare(f"1,000 puts of {size:,} bytes", puts, [{**fields, "key": key} for key in KEYS])
    gets: list[Request] = [("GET", f"/v1/kv/{key}", None, 200) for key in KEYS]
    compare(f"1,000 gets of {size:,} bytes", gets, [{"op": "get", "key": key} for key in KEYS])
for title, refused in {
    "650,000 operations": batch("[" + ",".join(['{"op":"get","key":"a"}'] * 650_000) + "]", 413),
    "15 MiB of [": batch("[" * (15 << 20), 400),
    "1.2 million unknown fields": batch('[{"op":"get"' + "".join(f',"f{n}":1' for n in range(1_200_000)) + "}]", 400),
}.items():
    print(f"{title:41}{median(cost(refused) for _ in range(RUNS)):9.1f}", flush=True)
