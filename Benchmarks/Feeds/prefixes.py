"""Writes and lists prefixes of 100 keys each.

prefixes.py fill REDIS_PORT FIRST END   writes the prefixes from FIRST to before END
prefixes.py list HTTP_PORT PID END      prints the µs of the node's CPU for an ordered listing and an unordered one
"""

import json
import os
import random
import socket
import sys
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from time import monotonic

from Benchmarks.lib.load import processor_seconds

KEYS, LANES, DEPTH, PATIENCE = 100, 4, 500, 120


def fill(port: int, prefixes: range) -> None:
    """Writes one key of each prefix at a time. In the order of the keys, a listing would need only one key table."""
    command = b"SET row/%07d/%02d " + os.urandom(50).hex().encode() + b"\r\n"
    with socket.create_connection(("127.0.0.1", port), PATIENCE) as connection, connection.makefile("rb") as replies:
        for key in range(KEYS):
            for first in range(0, len(prefixes), DEPTH):
                batch = prefixes[first : first + DEPTH]
                connection.sendall(b"".join(command % (prefix, key) for prefix in batch))
                for _ in batch:
                    if (reply := replies.readline()) != b"+OK\r\n":
                        sys.exit(f"a put has failed: {reply!r}")


def list_keys(connection: HTTPConnection, options: str, prefix: int) -> None:
    path = f"/v1/keys?{options}prefix=row/{prefix:07}/"
    count, after = 0, ""
    while True:
        connection.request("GET", path + after)
        page = json.load(connection.getresponse())
        if "keys" not in page:
            sys.exit(f"{path} has failed: {page}")
        count += len(page["keys"])
        if not page.get("next"):
            break
        after = f"&after={page['next']}"
    if count != KEYS:
        sys.exit(f"{path} has {count} keys instead of {KEYS}")


def measure(port: int, pid: int, end: int, options: str) -> float:
    """Returns the mean of 500 listings, or of as many as 20 seconds allow, after a tenth of that as a warm-up."""
    connection = HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
    for limit, seconds in ((50, 2), (500, 20)):
        count, deadline, before = 0, monotonic() + seconds, processor_seconds([pid])
        while count < limit and monotonic() < deadline:
            list_keys(connection, options, random.randrange(end))
            count += 1
    return (processor_seconds([pid]) - before) * 1e6 / count


def main() -> None:
    port, second, end = map(int, sys.argv[2:])
    if sys.argv[1] == "fill":
        with ThreadPoolExecutor(LANES) as pool:
            list(pool.map(fill, [port] * LANES, [range(second + lane, end, LANES) for lane in range(LANES)]))
    else:
        print(json.dumps([measure(port, second, end, options) for options in ("order=key&changes=false&", "")]))


if __name__ == "__main__":
    main()
