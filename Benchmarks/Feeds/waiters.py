"""waiters.py key|changes|stream CLIENTS SECONDS PORT PID: prints what waiting clients cost a node, as JSON.

The figures are the percentage of a core, and the growth of the anonymous memory in bytes.
"""

import json
import re
import socket
import sys
from http.client import HTTPConnection
from pathlib import Path
from time import monotonic, sleep

from Benchmarks.lib.load import PATIENCE, processor_seconds


def anonymous_bytes(pid: int) -> int:
    return int(re.findall(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) * 1024


def begin_waiting(kind: str, port: int, key: str) -> socket.socket:
    connection = HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
    path = f"/v1/changes?prefix={key}"
    if kind == "key":
        connection.request("GET", f"/v1/kv/{key}?wait=10m")
    elif kind == "changes":
        connection.request("GET", path)
        connection.request("GET", f"{path}&wait=10m&cursor={json.load(connection.getresponse())['cursor']}")
    else:
        connection.request("GET", path, headers={"Accept": "text/event-stream"})
        read_until(connection.sock, b"\nid: ")
    client: socket.socket = connection.sock
    return client


def read_until(client: socket.socket, text: bytes) -> None:
    received = b""
    while text not in received:
        if not (more := client.recv(1 << 16)) or more.startswith((b"HTTP/1.1 4", b"HTTP/1.1 5")):
            sys.exit(f"a client has got {received + more!r} instead of {text!r}")
        received += more


def wake(client: socket.socket, kind: str, port: int, key: str) -> None:
    connection = HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
    connection.request("PUT", f"/v1/kv/{key}", b"woken")
    connection.getresponse().read()
    connection.close()
    read_until(client, b"woken" if kind == "key" else key.encode())


def is_waiting(client: socket.socket, kind: str) -> bool:
    client.setblocking(False)
    try:
        received = client.recv(1 << 16)
    except BlockingIOError:
        return True
    finally:
        client.settimeout(PATIENCE)
    # A stream has comments, and may have further cursors.
    has_event = b"event:" in received.replace(b"event: cursor", b"")
    return kind == "stream" and bool(received) and not has_event and not received.endswith(b"\n0\r\n\r\n")


def main() -> None:
    kind = sys.argv[1]
    count, seconds, port, pid = map(int, sys.argv[2:])
    if count:
        # What a node allocates once, for its first client, is not a cost of each.
        with begin_waiting(kind, port, "first") as client:
            wake(client, kind, port, "first")
    memory = anonymous_bytes(pid)
    clients = [begin_waiting(kind, port, f"client-{number:05}") for number in range(count)]
    # The node has yet to make the first read of the last clients.
    for _ in range(PATIENCE):
        before = processor_seconds([pid])
        sleep(1)
        if processor_seconds([pid]) - before < 0.05:
            break
    began, before = monotonic(), processor_seconds([pid])
    sleep(seconds)
    percent = (processor_seconds([pid]) - before) * 100 / (monotonic() - began)
    print(json.dumps({"percent": percent, "bytes": anonymous_bytes(pid) - memory}))
    if ended := sum(not is_waiting(client, kind) for client in clients):
        sys.exit(f"{ended} clients have not waited to the end")
    if clients:
        wake(clients[0], kind, port, "client-00000")


if __name__ == "__main__":
    main()
