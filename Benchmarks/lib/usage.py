"""What servers use of the machine, as the kernel counts it."""

import os
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from load import processor_seconds
from queue_load import total

# Fields of a file `stat`, by their numbers in proc(5).
PARENT, OWN_TIMES, TIMES_OF_ENDED_CHILDREN = (4,), (14, 15), (16, 17)


class Usage(NamedTuple):
    time: float
    processor: float
    written: int


def stat(folder: Path, fields: tuple[int, ...]) -> int:
    """Returns the sum of some fields of a process or a thread, or 0 if it has ended."""
    with suppress(OSError):
        values = (folder / "stat").read_text().rpartition(")")[2].split()
        return sum(int(values[field - 3]) for field in fields)
    return 0


def usage_of(pids: list[int]) -> Usage:
    """Returns what these processes and their children have used. A parent inherits the counts of a child that ends."""
    # `write_bytes` counts a whole folio of the page cache for each small overwrite, such as a commit of PostgreSQL.
    # `wchar` is exact for its files, but would include the sockets of a node, which appends to its files.
    field = "wchar" if Path(f"/proc/{pids[0]}/comm").read_text() == "postgres\n" else "write_bytes"
    while True:
        ended = sum(stat(Path(f"/proc/{pid}"), TIMES_OF_ENDED_CHILDREN) for pid in pids) / os.sysconf("SC_CLK_TCK")
        processor = processor_seconds(pids) + ended
        written = total(pids, "io", field)
        children = [int(each.name) for each in Path("/proc").glob("[0-9]*") if stat(each, PARENT) in pids]
        with suppress(OSError):
            processor += processor_seconds(children)
            return Usage(time.monotonic(), processor, written + total(children, "io", field))


def usage_at_rest(pids: list[int]) -> Usage:
    """Waits for a second in which the servers hardly compute or write."""
    now = usage_of(pids)
    for _ in range(600):
        earlier = now
        time.sleep(1)
        now = usage_of(pids)
        if now.processor - earlier.processor < 0.1 and now.written - earlier.written < 100_000:
            return now
    raise SystemExit("the servers are still busy ten minutes after the load")


def thread_times(pid: int) -> Counter[Path]:
    return Counter({thread: stat(thread, OWN_TIMES) for thread in Path(f"/proc/{pid}/task").iterdir()})


def busiest_share(earlier: dict[int, Counter[Path]]) -> float:
    """Returns the largest share that a thread has had of its server's processor time since these readings."""
    used = [thread_times(pid) - times for pid, times in earlier.items()]
    return max((max(times.values()) / times.total() for times in used if times), default=0)
