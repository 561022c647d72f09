"""pictures.py URL FOLDER: fills an empty cluster, and takes the pictures of keys and tables for the documentation."""

import io
import sys
from pathlib import Path

from browser import chromium, expect, open_page
from browsing import go_to, operate
from databases import redis
from PIL import Image
from tables import call, definition

BYTE_LIMIT = 150_000


def take(page, folder, view, width, height, scheme="light"):
    page.set_viewport_size({"width": width, "height": height})
    page.emulate_media(color_scheme=scheme)
    path = folder / f"{view}-{width}-{scheme}.png"
    picture = Image.open(io.BytesIO(page.screenshot())).convert("RGB")
    picture.quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=1).save(path, optimize=True)
    assert path.stat().st_size <= BYTE_LIMIT, f"{path} has more than {BYTE_LIMIT} bytes"
    print(path)


def fill(page):
    operate(page, "put", *(b"cart/%d" % number for number in range(1, 7)), value=b'["tea"]', ttl="3d")
    for cart in (b'["milk", "eggs"]', b'["milk", "bread"]'):
        operate(page, "put", b"cart/7", value=cart, context="none", contentType="application/json")
    redis(
        page.url, "atomic-0", ("MSET", "shop:session:1", 1, "shop:user:1", 1), ("RPUSH", "shop:jobs", *range(1250)),
        ("SET", "shop:lock", "worker-2", "EX", 600), ("HSET", "shop:prices", "tea", 3, "milk", 1),
        ("ZADD", "shop:ranking", 1, "milk", 2, "tea"))
    call(page, "CreateTable", **definition("orders", {"customer": "S", "number": "N"}))
    for number, item in enumerate(("tea", "milk", "bread", "eggs", "jam", "rice"), 1):
        customer = ("ada", "grace", "alan")[number % 3]
        redis(page.url, "atomic-0", ("XADD", "shop:orders", "*", "customer", customer, "item", item, "amount", number))
        order = {"customer": {"S": customer}, "number": {"N": str(number)}, "items": {"L": [{"S": item}]}}
        call(page, "PutItem", TableName="orders", Item=order)


if __name__ == "__main__":
    with chromium() as browser:
        page, _ = open_page(browser, sys.argv[1])
        fill(page)
        for view, link, rows, count, height in (
            ("keys", "#keys/cart/7?prefix=cart/&folders", "#values pre, #listed a", 9, 920),
            ("stream", "#keys/shop:orders?db=atomic-0&prefix=shop:&folders", "#atomic tbody tr, #listed a", 13, 800),
            ("tables", "#tables/orders", "#items tbody tr", 6, 800),
        ):
            go_to(page, link)
            expect(page.locator(rows)).to_have_count(count)
            take(page, Path(sys.argv[2]), view, 1280, height)
