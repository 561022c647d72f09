"""Evaluates each line of the input with the recipes, and prints the result as JSON."""

import json
import sys
import threading

from counter import add
from lock import Lock
from mirror import Mirror
from paging import pages

lock, mirror = Lock(sys.argv[1]), Mirror(sys.argv[1])
names = {
    "lock": lock,
    "mirror": mirror,
    "add": add,
    "follow": lambda: threading.Thread(target=mirror.load().follow, daemon=True).start(),
    "keys": lambda: [entry.get("key") for page in pages(sys.argv[1], limit=2) for entry in page["keys"]],
}
for line in sys.stdin:
    try:
        result = eval(line, names)
    except ValueError as error:
        result = str(error)
    print(json.dumps(result, default=bytes.decode), flush=True)
