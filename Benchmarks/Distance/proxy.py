"""Passes the connections and datagrams of nodes on, and delays those between one node and the others.

A node listens on 127.0.1.N and advertises 127.0.2.N, with the same port. Its source is found by its process.
"""

import argparse
import asyncio
import os
from collections.abc import Callable
from pathlib import Path

Address = tuple[str, int]


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ports", type=int, nargs="+", help="of the nodes; the last one is far")
    parser.add_argument("--milliseconds", type=float, required=True, help="the far node's round trip")
    parser.add_argument("--pid-file", type=Path, required=True, help="has the far node's process, once that runs")
    return parser.parse_args()


def owns_connection(pid_file: Path, port: int) -> bool:
    """Returns whether the far node has the TCP socket with this local port."""
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    sockets = {f"socket:[{row[9]}]" for row in rows if int(row[1].split(":")[1], 16) == port}
    pid = pid_file.read_text().strip() if pid_file.exists() else ""
    for descriptor in Path(f"/proc/{pid}/fd").iterdir() if pid else ():
        try:
            if os.readlink(descriptor) in sockets:
                return True
        except FileNotFoundError:
            continue
    return False


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, delay: float) -> None:
    loop = asyncio.get_running_loop()
    try:
        while received := await reader.read(1 << 18):
            if delay:
                loop.call_later(delay, writer.write, received)
            else:
                writer.write(received)
    except ConnectionError:
        pass
    await asyncio.sleep(delay)
    writer.close()


class Datagrams(asyncio.DatagramProtocol):
    def __init__(self, receive: Callable[[bytes, Address], None]) -> None:
        self.receive = receive

    def datagram_received(self, data: bytes, addr: Address) -> None:
        self.receive(data, addr)


class Proxy:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.far = len(options.ports)
        # The socket at the advertised address of each node.
        self.sockets: dict[int, asyncio.DatagramTransport] = {}

    def delay(self, node: int, is_from_far: bool) -> float:
        return float(self.options.milliseconds) / 2000 if (node == self.far) != is_from_far else 0

    def address(self, node: int) -> Address:
        return f"127.0.1.{node}", self.options.ports[node - 1]

    async def serve(self, node: int) -> None:
        loop = asyncio.get_running_loop()

        async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            delay = self.delay(node, owns_connection(self.options.pid_file, writer.get_extra_info("peername")[1]))
            try:
                answers, questions = await asyncio.open_connection(*self.address(node))
            except OSError:
                return writer.close()
            await asyncio.gather(copy(reader, questions, delay), copy(answers, writer, delay))

        def forward(data: bytes, source: Address) -> None:
            # It seems to come from the sender's advertised address, so the answer passes the proxy too.
            sender = self.options.ports.index(source[1]) + 1
            loop.call_later(self.delay(node, sender == self.far), self.sockets[sender].sendto, data, self.address(node))

        advertised = (f"127.0.2.{node}", self.options.ports[node - 1])
        self.sockets[node], _ = await loop.create_datagram_endpoint(lambda: Datagrams(forward), advertised)
        await asyncio.start_server(accept, *advertised)

    async def run(self) -> None:
        for node in range(1, self.far + 1):
            await self.serve(node)
        print("ready", flush=True)
        await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(Proxy(read_options()).run())
