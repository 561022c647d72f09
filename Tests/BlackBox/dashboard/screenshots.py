"""screenshots.py URL PID FOLDER: takes the pictures of the documentation, in about two minutes.

The cluster is under load. n6 waits, and is admitted. Then n4, whose process is PID, is killed. The page's files come
from the disk, so that a change to them needs no new build.
"""

import io
import json
import os
import signal
import sys
from pathlib import Path
from urllib.request import Request, urlopen

from PIL import Image

from browser import chromium, expect, open_page
from made_up import PAGE

URL, PID, FOLDER = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])
BYTE_LIMIT = 150_000


def send(method, path, document=None, headers=()):
    body = json.dumps(document).encode() if document else None
    headers = {"Content-Type": "application/json"} | dict(headers)
    return urlopen(Request(f"{URL}v1/{path}", body, headers, method=method))


def take(page, view, width, height, scheme):
    page.set_viewport_size({"width": width, "height": height})
    page.emulate_media(color_scheme=scheme)
    path = FOLDER / f"{view}-{width}-{scheme}.png"
    picture = Image.open(io.BytesIO(page.screenshot())).convert("RGB")
    picture.quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=1).save(path, optimize=True)
    assert path.stat().st_size <= BYTE_LIMIT, f"{path} has more than {BYTE_LIMIT} bytes"
    print(path)


sessions = [f"kv/session/{number}" for number in range(200)]
for path in sessions:
    send("PUT", path, "token")
carts = [number for number in range(1, 19) if number != 7]
for number in carts:
    send("PUT", f"kv/cart/{number}", ["tea"])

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
    for cart in (["milk", "eggs"], ["milk", "bread"]):
        send("PUT", "kv/cart/7", cart, {"X-Toystore-Context": "none"})
    expect(page.locator("#tombstones")).to_contain_text("n4")
    page.wait_for_timeout(15_000)

    for width in (1280, 390):
        for scheme in ("light", "dark"):
            take(page, "overview", width, 1600, scheme)
    page.keyboard.type("/cart/7\n")
    expect(page.locator("#values pre")).to_have_count(2)
    page.get_by_label("Prefix").fill("cart/")
    page.get_by_role("switch", name="Live").check()
    expect(page.locator("#listed a")).to_have_count(len(carts) + 1)
    take(page, "keys", 1280, 1060, "light")
