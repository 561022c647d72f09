"""Writes and reads over the Redis protocol until SIGTERM, then reads all that was acknowledged.

Usage: load.py TOLERANCE BASE_PORT…

The folder `client` has the files `ca.pem` and `token` once TLS is to be used. One connection to each node stays open,
and every tenth command has a new one. TOLERANCE is `none` if every attempt must succeed, `failover` if one of the nodes
must serve each command, and `outage` if a command may fail at all of them.
"""

import itertools
import pathlib
import signal
import socket
import ssl
import sys
import time

tolerance, ports = sys.argv[1], [int(each) + 2 for each in sys.argv[2:]]
token, authority = pathlib.Path("client/token"), pathlib.Path("client/ca.pem")
connections = {}


def ask(stream, command):
    stream.write(f"{command}\r\n".encode())
    stream.flush()
    line = stream.readline().strip()
    if line[:1] not in (b"+", b"$"):
        raise ConnectionError(line)
    return stream.readline().strip().decode() if line[:1] == b"$" and line != b"$-1" else None


def connect(port, is_secure):
    connection = socket.create_connection(("127.0.0.1", port), 30)
    if not is_secure:
        return connection.makefile("rwb")
    context = ssl.create_default_context(cafile=authority)
    stream = context.wrap_socket(connection, server_hostname="127.0.0.1").makefile("rwb")
    ask(stream, f"AUTH {token.read_text().strip()}")
    return stream


def perform(number, command):
    is_secure = token.exists()
    if is_secure:
        for port in ports:
            connections.pop((port, False), None)
    failures = []
    for attempt in range(1 if tolerance == "none" else len(ports)):
        place = (ports[(number + attempt) % len(ports)], is_secure)
        try:
            if place not in connections:
                connections[place] = connect(*place)
            return ask(connect(*place) if number % 10 == 0 else connections[place], command)
        except OSError as error:
            connections.pop(place, None)
            failures.append((place, repr(error)))
    raise ConnectionError(f"{command}: {failures}")


def stop(*_):
    global is_running
    is_running = False


is_running, written = True, []
signal.signal(signal.SIGTERM, stop)
for number in itertools.takewhile(lambda _: is_running, itertools.count()):
    try:
        perform(number, f"SET load{number} {number}")
        written.append(number)
        perform(number + 1, f"GET load{number}")
    except ConnectionError:
        if tolerance != "outage":
            raise
    if number % 10 == 0:
        print(f"{len(written)} written", flush=True)
    time.sleep(0.03)

# Hints may still be on their way.
deadline, tolerance = time.monotonic() + 120, "failover"
for number in written:
    while perform(number * 10 + 1, f"GET load{number}") != str(number):
        assert time.monotonic() < deadline, f"load{number} is lost"
        time.sleep(0.1)
print(f"all {len(written)} writes are there")
