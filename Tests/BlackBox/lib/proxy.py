"""Passes the connections and datagrams of nodes on, and delays them by link and direction.

A node listens on 127.0.1.N and advertises 127.0.2.N, with the same port. A connection's source is found by its
process.
"""

import argparse
import asyncio
import os
import signal
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

Address = tuple[str, int]


def read_delay(text: str) -> tuple[tuple[int, int], float]:
    source, destination, milliseconds = text.split(":")
    return (int(source), int(destination)), float(milliseconds) / 1000


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ports", type=int, nargs="+", help="of the nodes 1, 2, …")
    parser.add_argument("--delay", type=read_delay, action="append", default=[], metavar="FROM:TO:MILLISECONDS")
    parser.add_argument("--later", type=read_delay, action="append", default=[], help="a longer delay, from SIGUSR1 on")
    parser.add_argument("--pids", type=Path, required=True, help="a folder with nN.pid for each node, once that runs")
    return parser.parse_args()


def open_files(pid_file: Path) -> set[str]:
    """Returns what the descriptors of a node refer to, or nothing if it does not run."""
    files = set()
    with suppress(FileNotFoundError, ProcessLookupError):
        for descriptor in Path("/proc", pid_file.read_text().strip(), "fd").iterdir():
            with suppress(FileNotFoundError):
                files.add(os.readlink(descriptor))
    return files


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, delay: Callable[[], float]) -> None:
    loop = asyncio.get_running_loop()
    try:
        while received := await reader.read(1 << 18):
            if delay():
                loop.call_later(delay(), writer.write, received)
            else:
                writer.write(received)
    except ConnectionError:
        pass
    await asyncio.sleep(delay())
    writer.close()


class Datagrams(asyncio.DatagramProtocol):
    def __init__(self, receive: Callable[[bytes, Address], None]) -> None:
        self.receive = receive

    def datagram_received(self, data: bytes, addr: Address) -> None:
        self.receive(data, addr)


class Proxy:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.nodes = range(1, len(options.ports) + 1)
        self.delays: dict[tuple[int, int], float] = dict(options.delay)
        # The socket at the advertised address of each node.
        self.sockets: dict[int, asyncio.DatagramTransport] = {}

    def delay(self, source: int, destination: int) -> float:
        return self.delays.get((source, destination), 0)

    def source(self, port: int) -> int:
        """Returns the node that has the TCP socket with this local port, or 0 for another program."""
        rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
        sockets = {f"socket:[{row[9]}]" for row in rows if int(row[1].split(":")[1], 16) == port}
        return next((node for node in self.nodes if sockets & open_files(self.options.pids / f"n{node}.pid")), 0)

    def address(self, node: int) -> Address:
        return f"127.0.1.{node}", self.options.ports[node - 1]

    async def serve(self, node: int) -> None:
        loop = asyncio.get_running_loop()

        async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            peer = self.source(writer.get_extra_info("peername")[1])
            try:
                answers, questions = await asyncio.open_connection(*self.address(node))
            except OSError:
                return writer.close()
            await asyncio.gather(
                copy(reader, questions, partial(self.delay, peer, node)),
                copy(answers, writer, partial(self.delay, node, peer)))

        def forward(data: bytes, source: Address) -> None:
            # It seems to come from the sender's advertised address, so the answer passes the proxy too.
            sender = self.options.ports.index(source[1]) + 1
            loop.call_later(self.delay(sender, node), self.sockets[sender].sendto, data, self.address(node))

        advertised = (f"127.0.2.{node}", self.options.ports[node - 1])
        self.sockets[node], _ = await loop.create_datagram_endpoint(lambda: Datagrams(forward), advertised)
        await asyncio.start_server(accept, *advertised)

    async def run(self) -> None:
        for node in self.nodes:
            await self.serve(node)
        asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, self.delays.update, self.options.later)
        print("ready", flush=True)
        await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(Proxy(read_options()).run())
