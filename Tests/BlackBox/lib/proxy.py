"""Passes the connections and datagrams of nodes on, and delays them by link and direction.

A node listens on 127.0.1.N and advertises 127.0.2.N, with the same port. A connection's source is found by its
process.

With --west or --between, there is a link that can be cut. With --west, it joins two sites. The port
--control takes one of these lines in each connection. It answers with the bytes that have crossed the link, without the
headers of TCP and UDP.

    cut     nothing crosses the link, and no node is told
    stall   only datagrams cross it, so gossip finds all members alive
    heal    everything crosses it again
    count   changes nothing

As in TCP, a connection that outlasts a cut loses nothing. One that its sender has closed meanwhile loses the rest.
Unlike in a real cut, the kernel still accepts connections, and acknowledges what fits into its buffers.
"""

import argparse
import asyncio
import os
import signal
import socket
import struct
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

Address = tuple[str, int]
Stream = tuple[asyncio.StreamReader, asyncio.StreamWriter]
ESTABLISHED = b"\x01"
NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST = 4, 20, 1


def read_delay(text: str) -> tuple[tuple[int, int], float]:
    source, destination, milliseconds = text.split(":")
    return (int(source), int(destination)), float(milliseconds) / 1000


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ports", type=int, nargs="+", help="of the nodes 1, 2, …")
    parser.add_argument("--delay", type=read_delay, action="append", default=[], metavar="FROM:TO:MILLISECONDS")
    parser.add_argument("--later", type=read_delay, action="append", default=[], help="a longer delay, from SIGUSR1 on")
    parser.add_argument("--pids", type=Path, required=True, help="a folder with nN.pid for each node, once that runs")
    parser.add_argument("--west", type=int, action="append", default=[], metavar="NODE", help="the others are east")
    parser.add_argument("--between", type=int, nargs=2, metavar="NODE", help="only these two use the link")
    parser.add_argument("--round-trip", type=float, default=80, metavar="MILLISECONDS", help="between the sites")
    parser.add_argument("--control", type=int, metavar="PORT", help="at 127.0.2.1")
    return parser.parse_args()


def open_files(pid_file: Path) -> set[str]:
    """Returns what the descriptors of a node refer to, or nothing if it does not run."""
    files = set()
    with suppress(FileNotFoundError, ProcessLookupError):
        for descriptor in os.scandir(f"/proc/{pid_file.read_text().strip()}/fd"):
            with suppress(FileNotFoundError):
                files.add(os.readlink(descriptor))
    return files


def inode_of(local: Address, remote: Address) -> int:
    """Returns the inode of a TCP socket, or 0. To read /proc/net/tcp instead would hold up all other connections."""
    # The messages are those of sock_diag(7).
    ends = struct.pack("!HH16s16s", local[1], remote[1], socket.inet_aton(local[0]), socket.inet_aton(remote[0]))
    request = struct.pack("=BBxxi36siq", socket.AF_INET, socket.IPPROTO_TCP, -1, ends, 0, -1)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_SOCK_DIAG) as kernel:
        kernel.send(struct.pack("=IHH8x", 16 + len(request), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST) + request)
        reply = kernel.recv(4096)
    return struct.unpack_from("=I", reply, 84)[0] if struct.unpack_from("=H", reply, 4)[0] == SOCK_DIAG_BY_FAMILY else 0


def is_open(writer: asyncio.StreamWriter) -> bool:
    """Returns whether the other end still has the connection, even if not all that it has sent was read."""
    connection = writer.get_extra_info("socket")
    return not writer.is_closing() and connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == ESTABLISHED


def write(writer: asyncio.StreamWriter, data: bytes) -> None:
    if not writer.is_closing():
        writer.write(data)


class Link:
    def __init__(self) -> None:
        self.passes_datagrams = True
        self.passes_streams = asyncio.Event()
        self.passes_streams.set()
        self.bytes = 0

    async def control(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        match (await reader.readline()).strip():
            case b"cut" | b"stall" as command:
                self.passes_datagrams = command == b"stall"
                self.passes_streams.clear()
            case b"heal":
                self.passes_datagrams = True
                self.passes_streams.set()
            case command if command != b"count":
                return writer.close()
        writer.write(b"%d\n" % self.bytes)
        writer.close()

    async def is_crossed_by(self, sender: asyncio.StreamWriter) -> bool:
        """Waits for the end of a cut. Returns false if the sender has given up meanwhile."""
        if self.passes_streams.is_set():
            return True
        await self.passes_streams.wait()
        return is_open(sender)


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
        self.between_sites = Link()
        # Nothing cuts this one.
        self.elsewhere = Link()
        for west in options.west:
            for east in set(self.nodes) - set(options.west):
                self.delays[east, west] = self.delays[west, east] = options.round_trip / 2000
        # The socket at the advertised address of each node.
        self.sockets: dict[int, asyncio.DatagramTransport] = {}

    def delay(self, source: int, destination: int) -> float:
        return self.delays.get((source, destination), 0)

    def link(self, source: int, destination: int) -> Link:
        if self.options.between:
            return self.between_sites if {source, destination} == set(self.options.between) else self.elsewhere
        is_between = source and destination and (source in self.options.west) != (destination in self.options.west)
        return self.between_sites if is_between else self.elsewhere

    async def copy(self, sender: Stream, writer: asyncio.StreamWriter, source: int, destination: int) -> None:
        loop, link = asyncio.get_running_loop(), self.link(source, destination)
        with suppress(ConnectionError):
            while (received := await sender[0].read(1 << 18)) and await link.is_crossed_by(sender[1]):
                link.bytes += len(received)
                if delay := self.delay(source, destination):
                    loop.call_later(delay, write, writer, received)
                else:
                    write(writer, received)
        await link.passes_streams.wait()
        await asyncio.sleep(self.delay(source, destination))
        writer.close()

    def source(self, connection: asyncio.StreamWriter) -> int | None:
        """Returns the node at the other end of a connection, 0 for another program, or None if that end is closed."""
        if not (inode := inode_of(*map(connection.get_extra_info, ("peername", "sockname")))):
            return None
        files = ((node, open_files(self.options.pids / f"n{node}.pid")) for node in self.nodes)
        return next((node for node, names in files if f"socket:[{inode}]" in names), 0)

    def address(self, node: int) -> Address:
        return f"127.0.1.{node}", self.options.ports[node - 1]

    async def serve(self, node: int) -> None:
        loop = asyncio.get_running_loop()

        async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            peer = self.source(writer)
            if peer is None or not await self.link(peer, node).is_crossed_by(writer):
                return writer.close()
            try:
                answers, questions = await asyncio.open_connection(*self.address(node))
            except OSError:
                return writer.close()
            await asyncio.gather(
                self.copy((reader, writer), questions, peer, node), self.copy((answers, questions), writer, node, peer))

        def forward(data: bytes, source: Address) -> None:
            # It seems to come from the sender's advertised address, so the answer passes the proxy too.
            sender = self.options.ports.index(source[1]) + 1
            if (link := self.link(sender, node)).passes_datagrams:
                link.bytes += len(data)
                loop.call_later(self.delay(sender, node), self.sockets[sender].sendto, data, self.address(node))

        advertised = (f"127.0.2.{node}", self.options.ports[node - 1])
        self.sockets[node], _ = await loop.create_datagram_endpoint(lambda: Datagrams(forward), advertised)
        await asyncio.start_server(accept, *advertised)

    async def run(self) -> None:
        for node in self.nodes:
            await self.serve(node)
        if self.options.control:
            await asyncio.start_server(self.between_sites.control, "127.0.2.1", self.options.control)
        asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, self.delays.update, self.options.later)
        print("ready", flush=True)
        await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(Proxy(read_options()).run())
