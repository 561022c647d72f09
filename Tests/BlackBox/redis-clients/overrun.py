"""Sends a pipeline of 60 MB before it reads, and prints the last line of the replies. Usage: overrun.py PORT"""

import socket
import sys

connection = socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=120)
for _ in range(120):
    connection.sendall(b"*2\r\n$4\r\nECHO\r\n$500000\r\n%s\r\n" % (b"x" * 500_000))
print(connection.makefile("rb").read().splitlines()[-1][:200].decode())
