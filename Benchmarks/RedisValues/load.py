"""Sends a command for each key, and checks each reply. Usage: load.py KEYS COMMAND REPLY PORT…

The number of the key replaces # in the command. Spaces separate the lines of the reply.
"""

import selectors
import socket
import sys

keys, command, reply, *ports = sys.argv[1:]
expected = reply.replace(" ", "\r\n").encode() + b"\r\n"
commands = (command.replace("#", str(key)).encode().split() for key in range(int(keys)))
selector = selectors.DefaultSelector()


def send_next(connection: socket.socket) -> None:
    if words := next(commands, None):
        connection.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
    else:
        selector.unregister(connection)


for index in range(64):
    opened = socket.create_connection(("127.0.0.1", int(ports[index % len(ports)])))
    selector.register(opened, selectors.EVENT_READ, opened)
    send_next(opened)
while selector.get_map():
    for ready, _ in selector.select(60) or sys.exit("no reply has arrived for a minute"):
        # A reply this short arrives in one piece.
        if (received := ready.data.recv(4096)) != expected:
            sys.exit(f"the reply is {received!r}, not {expected!r}")
        send_next(ready.data)
