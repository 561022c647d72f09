"""screenshots.py URL PID FOLDER: takes the pictures of the overview, in about two minutes.

The cluster has an archive, and its keys, queues and table are under load. n6 waits, and is admitted. Then n4, whose
process is PID, is killed. The page's files come from the disk, so that a change to them needs no new build.
"""

import itertools
import json
import os
import signal
import socket
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit
from urllib.request import Request, urlopen

from browser import chromium, expect, open_page
from databases import redis
from made_up import PAGE
from pictures import take
from playwright.sync_api import Page
from tables import call, definition

URL, PID, FOLDER = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])
order_numbers = itertools.count(1)


def send(method, path, document=None, headers=()):
    body = json.dumps(document).encode() if document else None
    headers = {"Content-Type": "application/json"} | dict(headers)
    return urlopen(Request(f"{URL}v1/{path}", body, headers, method=method))


def sell(page: Page, seconds: int) -> None:
    """Adds orders to the table, and a job for each to a queue that has no worker."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        number = next(order_numbers)
        call(page, "PutItem", TableName="orders", Item={"number": {"N": str(number)}, "item": {"S": "tea"}})
        redis(URL, "atomic-0", ("RPUSH", "parcels", number))
        page.wait_for_timeout(250)


sessions = [f"kv/session/{number}" for number in range(200)]
for path in sessions:
    send("PUT", path, "token")

with chromium() as browser, socket.create_connection(("127.0.0.1", urlsplit(URL).port + 2)) as worker:
    page, _ = open_page(browser, URL, files=PAGE)
    call(page, "CreateTable", **definition("orders", {"number": "N"}))
    worker.sendall(b"BLPOP mails 0\r\n")
    sell(page, 30)
    plan = json.load(send("POST", "cluster/plan", {"changes": [{"admit": "n6"}]}))
    send("POST", "cluster/commit", {"plan": plan["plan"]})
    sell(page, 35)
    os.kill(PID, signal.SIGKILL)
    expect(page.locator("#headline")).to_contain_text("n4 is down")
    for path in sessions:
        send("DELETE", path)
    expect(page.locator("#tombstones")).to_contain_text("n4")
    sell(page, 15)
    expect(page.locator("#queues tbody a")).to_have_text(["mails", "parcels"])
    expect(page.locator("#usage")).to_contain_text("Table orders")
    expect(page.locator("#archive")).to_contain_text("restores")

    for width in (1280, 390):
        for scheme in ("light", "dark"):
            take(page, FOLDER, "overview", width, 1680, scheme)
