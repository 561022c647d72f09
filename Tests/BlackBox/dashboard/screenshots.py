"""screenshots.py URL PID FOLDER: takes the pictures of the overview, in about two minutes.

The cluster is under load. n6 waits, and is admitted. Then n4, whose process is PID, is killed. The page's files come
from the disk, so that a change to them needs no new build.
"""

import json
import os
import signal
import sys
from pathlib import Path
from urllib.request import Request, urlopen

from browser import chromium, expect, open_page
from made_up import PAGE
from pictures import take

URL, PID, FOLDER = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])


def send(method, path, document=None, headers=()):
    body = json.dumps(document).encode() if document else None
    headers = {"Content-Type": "application/json"} | dict(headers)
    return urlopen(Request(f"{URL}v1/{path}", body, headers, method=method))


sessions = [f"kv/session/{number}" for number in range(200)]
for path in sessions:
    send("PUT", path, "token")

with chromium() as browser:
    page, _ = open_page(browser, URL, files=PAGE)
    page.wait_for_timeout(30_000)
    plan = json.load(send("POST", "cluster/plan", {"changes": [{"admit": "n6"}]}))
    send("POST", "cluster/commit", {"plan": plan["plan"]})
    page.wait_for_timeout(35_000)
    os.kill(PID, signal.SIGKILL)
    expect(page.locator("#headline")).to_contain_text("n4 is down")
    for path in sessions:
        send("DELETE", path)
    expect(page.locator("#tombstones")).to_contain_text("n4")
    page.wait_for_timeout(15_000)

    for width in (1280, 390):
        for scheme in ("light", "dark"):
            take(page, FOLDER, "overview", width, 1600, scheme)
