"""Runs the same checks with the recipes of both languages, through a proxy that fails: check.py URL."""

import itertools
import json
import os
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import quote

import requests

NODE = sys.argv[1]


class Proxy(BaseHTTPRequestHandler):
    """Passes all requests to the node, but loses some responses, and replaces others with failures."""

    def forward(self):
        faults = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.command == "POST":
            faults.before_increment()
        response = requests.request(self.command, NODE + self.path, headers=dict(self.headers), data=body, timeout=60)
        status = response.status_code
        fault = next(faults.reads if self.command == "GET" else faults.writes)
        if "/changes" in self.path and faults.has_gaps:
            fault = 410
        if fault == "lost":
            return
        self.send_response(fault or status)
        self.send_header("ETag", response.headers.get("ETag", ""))
        self.end_headers()
        self.wfile.write(b"{}" if fault else response.content)

    do_GET = do_PUT = do_POST = do_DELETE = forward

    def log_message(self, *_):
        pass


class Client(ThreadingHTTPServer):
    """A program with the recipes, and its proxy. The first of its two addresses refuses connections."""

    def __init__(self, *command):
        super().__init__(("127.0.0.1", 0), Proxy)
        self.writes, self.reads = itertools.cycle(["lost", None, 504, None, None]), itertools.cycle([503, None, None])
        self.has_gaps, self.before_increment = False, lambda: None
        threading.Thread(target=self.serve_forever, daemon=True).start()
        self.name = f"{command[1]} é+%?/../"
        urls = f"http://127.0.0.2:{self.server_port},http://127.0.0.1:{self.server_port}"
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        self.program = subprocess.Popen([*command, self.name], env={**os.environ, "STORE_URLS": urls}, **pipes)

    def __call__(self, expression):
        print(expression, file=self.program.stdin, flush=True)
        return json.loads(self.program.stdout.readline())

    def mirrors(self, key, value):
        deadline = time.monotonic() + 30
        while (found := self(f"mirror.get({json.dumps(self.name + key)})")) != value:
            assert time.monotonic() < deadline, (self.name, key, found)
            time.sleep(0.05)


def write(key, value, is_sibling=False, **query):
    url = f"{NODE}/v1/kv/{quote(key, safe='', errors='surrogateescape')}"
    headers = {"X-Toystore-Context": "none"} if is_sibling else {}
    method = "PUT" if value else "DELETE"
    requests.request(method, url, data=value, params=query, headers=headers, timeout=30).raise_for_status()


def check_lock(client):
    def fence_of_shell():
        command = ["toystore", "lock", "-n", "-E", "0", client.name, "--", "printenv", "TOYSTORE_FENCE"]
        return int(subprocess.check_output(command) or 0)

    key = f"lock/{client.name}"
    fence = client("lock.acquire()")
    assert fence and not fence_of_shell() and client("lock.acquire()") is None
    assert client("lock.renew()") and client("lock.renew()")
    client("lock.release()")
    assert not client("lock.renew()") and fence < fence_of_shell() < client("lock.acquire()")
    write(key, "another", is_sibling=True)
    assert not client("lock.renew()")
    write(key, None, atomic="true")
    client.before_increment = lambda: write(key, "another", atomic="true")
    assert client("lock.acquire()") is None
    client("lock.release()")
    assert not fence_of_shell()


def check_mirror(client):
    for key in "abcd\udcff":
        write(client.name + key, "old")
    write(client.name + "a", "last", is_sibling=True)
    assert client("keys()") == [client.name + key for key in "abcd"] + [None]
    client("follow()")
    client.mirrors("a", "last")
    write(client.name + "b", "last", is_sibling=True, ttl="1h")
    client.mirrors("b", "last")
    write(client.name + "c", None)
    client.mirrors("c", None)
    write(client.name + "d", "brief", ttl="1s")
    client.mirrors("d", None)
    client.has_gaps = True
    write(client.name + "a", None)
    client.mirrors("a", None)


def check(client):
    for number in range(1, 6):
        client(f"add('sum', 10, '{client.server_port}', {number})")
    check_lock(client)
    check_mirror(client)


clients = [Client(sys.executable, "evaluate.py"), Client("node", "evaluate.mjs")]
list(ThreadPoolExecutor().map(check, clients))
assert [client("add('sum', 1, 'last', 1)") for client in clients] == [101, 101]
write("sum", '{"total": 0, "last": {}}', is_sibling=True)
assert all("siblings" in client("add('sum', 1, 'last', 2)") for client in clients)
