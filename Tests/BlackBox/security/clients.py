"""Uses a node with Python's strict verification and redis-py, and has its token revoked.

Usage: clients.py BASE_PORT CA TOKEN REVOKING_COMMAND…
"""

import http.client
import select
import socket
import ssl
import subprocess
import sys
import time

import redis

port, authority, token = int(sys.argv[1]), sys.argv[2], sys.argv[3]
context = ssl.create_default_context(cafile=authority)
context.verify_flags |= ssl.VERIFY_X509_STRICT

web = http.client.HTTPSConnection("localhost", port + 1, context=context, timeout=30)
web.request("PUT", "/v1/kv/hidden-key-python", "hidden-value", {"Authorization": f"Bearer {token}"})
response = web.getresponse()
assert response.status == 204, response.status
response.read()
assert web.sock.version() == "TLSv1.3"

for protocol in (2, 3):
    client = redis.Redis("127.0.0.1", port + 2, password=token, ssl=True, ssl_ca_certs=authority, protocol=protocol)
    assert client.get("hidden-key-python") == b"hidden-value"
    large = bytes(range(256)) * 2000
    assert client.pipeline(transaction=False).set("hidden-large", large).get("hidden-large").execute()[1] == large
    try:
        client.get("other")
        raise AssertionError("a key outside of the grant was read")
    except redis.exceptions.NoPermissionError:
        pass

older = ssl.create_default_context(cafile=authority)
older.maximum_version = ssl.TLSVersion.TLSv1_2
for each in (port, port + 1, port + 2):
    try:
        older.wrap_socket(socket.create_connection(("127.0.0.1", each), 30), server_hostname="localhost")
        raise AssertionError(f"port {each} speaks TLS 1.2")
    except (ssl.SSLError, ConnectionError):
        pass

idle = context.wrap_socket(socket.create_connection(("127.0.0.1", port + 2), 30), server_hostname="127.0.0.1")
idle.sendall(f"AUTH {token}\r\n".encode())
assert idle.recv(100) == b"+OK\r\n"
assert not select.select([idle, web.sock], [], [], 0)[0]
subprocess.run(sys.argv[4:], check=True)
revoked = time.monotonic()
for each in (idle, web.sock):
    each.settimeout(2)
    assert each.recv(100) == b""
print(f"a revocation at another node has ended the connections {time.monotonic() - revoked:.2f} s after its command")
