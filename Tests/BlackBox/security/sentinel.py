"""sentinel.py PORT: a token for one database and a few channels finds the master. A stranger learns nothing."""

import sys
from pathlib import Path

from redis import AuthenticationError, Redis, Sentinel

address = ("127.0.0.1", int(sys.argv[1]))
tls = {"ssl": True, "ssl_ca_certs": "ca.pem", "socket_timeout": 60}

for protocol in (2, 3):
    login = {**tls, "password": Path("mail").read_text().strip(), "protocol": protocol}
    master = Sentinel([address], sentinel_kwargs=login).master_for("mymaster", db=3, **login)
    assert master.role() == [b"master", 0, []]
    events = Redis(*address, **login).pubsub()
    events.subscribe("+switch-master")
    assert events.get_message(timeout=60)["type"] == "subscribe"

try:
    sys.exit(f"a stranger gets {Redis(*address, protocol=2, retry=None, **tls).sentinel_masters()}")
except AuthenticationError:
    pass
