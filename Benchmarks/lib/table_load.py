"""A load on a table, or on keys over HTTP. Prints its figures as JSON, once the servers are idle again."""

import argparse
import json
import time

import postgresql
from load import PATIENCE, Load
from protocols import PROTOCOLS
from queue_load import total
from table_protocol import BATCH, ITEMS_READ, DynamoDB, Table
from usage import busiest_share, thread_times, usage_at_rest, usage_of

FILLS = ("fill-keys", "BatchWriteItem")
WRITES = (*FILLS, "put", "PutItem", "UpdateItem", "TransactWriteItems")
# A node compacts thoroughly if it has not written between two checks, which are five or six seconds apart.
SECONDS_UNTIL_COMPACTION = 12


def read_options(description: str, operations: tuple[str, ...]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("protocol", choices=("dynamodb", "postgresql"))
    parser.add_argument("operation", choices=operations)
    parser.add_argument("ports", type=int, nargs="+", help="of all servers; PostgreSQL's primary is the first")
    parser.add_argument("--table", default="items")
    parser.add_argument("--size", type=int, default=100, help=f"the items in use; to fill, a multiple of {BATCH}")
    parser.add_argument("--partition", type=int, default=1, help="the items that share a partition key")
    parser.add_argument("--bytes", type=int, default=1000, help="of a value")
    parser.add_argument("--connections", type=int, default=64)
    parser.add_argument("--fill", action="store_true", help="ask for each item once, and end")
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--pause", type=float, default=0, help="seconds between a response and the next request")
    parser.add_argument("--idle", type=float, default=0, help="the share of a core that the idle servers use")
    parser.add_argument("--pids", type=int, nargs="*", default=[], help="the servers; without them, it only counts")
    parser.set_defaults(depth=1, prefix="", login=None)
    options = parser.parse_args()
    options.fill |= options.operation in FILLS
    options.keys = options.size // BATCH if options.operation == "BatchWriteItem" else options.size
    return options


def connect(options: argparse.Namespace) -> Load:
    load = Load(options)
    for index in range(options.connections):
        if options.protocol == "postgresql":
            postgresql.prepare(load.open(options.ports[0]).socket, options.operation, options.table)
        else:
            load.open(options.ports[index % len(options.ports)])
    return load


def send(load: Load) -> dict[str, float]:
    opened = list(load.connections.values())
    for connection in opened:
        load.send(connection, time.monotonic())
    if load.options.fill:
        load.fill()
    else:
        load.run(load.options.seconds)
    load.is_ending = True
    load.run(PATIENCE)
    if any(each.sent for each in opened) or not load.counts["done"]:
        raise SystemExit(f"requests have had no reply, or none has succeeded: {dict(load.counts)}")
    return {"done": load.counts["done"], "refused": load.counts["refused"], "longest": max(load.latencies) * 1000}


def measure(options: argparse.Namespace) -> dict[str, float]:
    pids = options.pids
    load = connect(options)
    threads = {pid: thread_times(pid) for pid in pids}
    began = usage_of(pids)
    figures = send(load)
    rested = ended = usage_of(pids)
    if options.protocol == "dynamodb":
        figures |= {"busiest": busiest_share(threads), "mebibytes": total(pids, "status", "VmRSS") / 1024}
    if options.operation in WRITES:
        if options.protocol == "postgresql":
            postgresql.clean_up(options.ports, options.table)
        else:
            time.sleep(SECONDS_UNTIL_COMPACTION)
        rested = usage_at_rest(pids)
    later = max(rested.processor - ended.processor - (rested.time - ended.time) * options.idle, 0)
    done = figures["done"]
    return figures | {
        "perSecond": done / (ended.time - began.time),
        "microseconds": (ended.processor - began.processor + later) * 1e6 / done,
        "microsecondsLater": later * 1e6 / done,
        "kilobytes": (rested.written - began.written) / 1000 / done,
        "kilobytesLater": (rested.written - ended.written) / 1000 / done,
    }


def measure_idle(options: argparse.Namespace) -> dict[str, float]:
    began = usage_at_rest(options.pids)
    time.sleep(options.seconds)
    return {"cores": (usage_of(options.pids).processor - began.processor) / options.seconds}


if __name__ == "__main__":
    PROTOCOLS.update(dynamodb=DynamoDB, postgresql=postgresql.PostgreSQL)
    Table.options = given = read_options(f"{__doc__} BatchWriteItem fills the table.", ("idle", *ITEMS_READ, *WRITES))
    if given.operation == "idle":
        print(json.dumps(measure_idle(given)))
    else:
        print(json.dumps(measure(given) if given.pids else send(connect(given))))
