"""The checks of redis.sh that need a socket or redis-py. Usage: redis_checks.py CHECK PORT [FILE…]"""

import socket
import sys
import time
import urllib.request

import redis

port = int(sys.argv[2])


def connect():
    return socket.create_connection(("127.0.0.1", port), timeout=60)


def expect(actual, expected, what):
    if actual != expected:
        sys.exit(f"port {port}, {what}: got {actual!r:.300}, expected {expected!r:.300}")


def fill(client, keys):
    pipeline = client.pipeline(transaction=False)
    for key in keys:
        pipeline.set(key, 1)
    pipeline.execute()


def cases(*files):
    """Runs the tables of Tests/NodeRedisAPITests/Cases."""
    for line in (line.rstrip("\n") for file in files for line in open(file)):
        if line.startswith("## "):
            stream = connect().makefile("rwb")
            redis.Redis("127.0.0.1", port).delete("a", "b", "c")
        elif line and not line.startswith("#"):
            command, reply = line.split(" => ")
            reply = (reply + "|").replace("|", "\r\n").replace("\\\r\n", "|").replace("\\s", " ").encode()
            stream.write(command.encode() + b"\r\n")
            stream.flush()
            for part in reply.splitlines(keepends=True):
                expect(stream.readline(), part, command)


def expiry():
    """Checks the times to live that the tables cannot, because they depend on the clock. Redis passes this too."""
    client = redis.Redis("127.0.0.1", port, socket_timeout=60)
    for command in (
        "SET a 1 EX 1000", "SET a 1 PX 1000000", "SET a 1 GET EX 1000", "SETEX a 1000 1", "PSETEX a 1000000 1",
        "GETEX a EX 1000", "GETEX a PX 1000000", "EXPIRE a 1000", "PEXPIRE a 1000000",
    ):
        client.set("a", 0, ex=10_000)
        client.execute_command(*command.split())
        expect((900 < client.ttl("a") <= 1000, 900_000 < client.pttl("a") <= 1_000_000), (True, True), command)
    client.delete("a")

    keys = [f"brief:{number}" for number in range(4)]
    fill(client, keys)
    client.psetex(keys[0], 300, 1)
    client.pexpire(keys[1], 300)
    client.pexpireat(keys[2], int(time.time() * 1000) + 300)
    client.getex(keys[3], px=300)
    # A sleep can only be too long, which does no harm here.
    time.sleep(0.5)
    expect(list(client.scan_iter("brief:*")), [], "a scan of expired keys")
    expect(client.mget(keys), [None] * 4, "expired keys")
    expect((client.expire(keys[0], 1000), client.persist(keys[1])), (False, False), "the revival of expired keys")
    expect((client.delete(*keys), client.exists(*keys)), (0, 0), "the removal of expired keys")


def scan():
    """Checks that a scan returns the keys that exist throughout, while others come and go. Redis passes this too."""
    client = redis.Redis("127.0.0.1", port, socket_timeout=60)
    lasting = {b"scan:%d" % number for number in range(100)}
    fill(client, lasting)
    cursor, found = None, set()
    while cursor != 0:
        cursor, page = client.scan(cursor or 0, match="scan:*", count=20, _type="string")
        found.update(page)
        fill(client, (f"scan:{cursor}:{number}" for number in range(5)))
        client.delete(*(f"scan:{cursor}:{number}" for number in range(3)))
    expect(lasting - found, set(), "the keys that a scan has left out")
    client.delete(*client.scan_iter("scan:*"))


def interfaces():
    """Passes every byte from the Redis protocol to HTTP, whose port is the one before, and back."""
    client = redis.Redis("127.0.0.1", port, socket_timeout=60)
    value, url = bytes(range(256)), f"http://127.0.0.1:{port - 1}/v1/kv/bytes"
    http = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    client.set("bytes", value)
    expect(http.open(url, timeout=60).read(), value, "a value from the Redis protocol")
    http.open(urllib.request.Request(url, value[::-1], method="PUT"), timeout=60)
    expect(client.getdel("bytes"), value[::-1], "a value from HTTP")


def library():
    """Uses redis-py with both versions of the protocol, and as a client of Redis Cluster."""
    large = bytes(range(256)) * 4096
    for protocol in 2, 3:
        client = redis.Redis("127.0.0.1", port, protocol=protocol, client_name="test", socket_timeout=60)
        client.set(b"\xff\r\n", large, ex=1000)
        expect(client.getdel(b"\xff\r\n"), large, "the largest value")
        expect(client.info()["db0"]["keys"] > 0, True, "INFO")
        expect(len(set(client.scan_iter("item:1?", count=1000))), 10, "SCAN")

        pipeline = client.pipeline(transaction=False)
        for number in range(50):
            pipeline.set(f"key{number % 5}", number).get(f"key{number % 5}")
        expect(pipeline.execute()[1::2], [b"%d" % number for number in range(50)], "a pipeline")

        for what, call in {
            "--redis-multi per-key": client.pipeline().set("never", 1).set("other", 1).execute,
            "--redis-atomic-port": lambda: client.mset({"never": 1, "other": 1}),
            "--max-value-size": lambda: client.set("never", large + b"!"),
        }.items():
            try:
                call()
                sys.exit(f"there is no error that says {what}")
            except redis.ResponseError as error:
                expect(what in str(error), True, str(error))
        expect(client.exists("never"), 0, "a rejected write")

        cluster = redis.RedisCluster("127.0.0.1", port, protocol=protocol, socket_timeout=60)
        expect(cluster.get("key4"), b"49", "a client of Redis Cluster")
        expect(cluster.cluster_keyslot("{a}b"), cluster.keyslot("{a}b"), "a slot")

    # redis-py parses these three replies only in its client of Redis Cluster.
    cluster = redis.RedisCluster("127.0.0.1", port, protocol=2, socket_timeout=60)
    expect(cluster.cluster_info()["cluster_state"], "ok", "CLUSTER INFO")
    expect(cluster.cluster_nodes()[f"127.0.0.1:{port}"]["slots"], [["0", "16383"]], "CLUSTER NODES")
    (shard,) = cluster.cluster_shards()
    expect((shard["slots"], len(shard["nodes"])), ([(0, 16383)], 3), "CLUSTER SHARDS")


def abuse():
    """Sends far ahead of reading, ends its input early, and leaves replies unread."""
    text = b"x" * 100_000
    connection = connect()
    connection.sendall(b"*2\r\n$4\r\nECHO\r\n$100000\r\n%s\r\n" % text * 200)
    connection.shutdown(socket.SHUT_WR)
    expect(connection.makefile("rb").read(), b"$100000\r\n%s\r\n" % text * 200, "a pipeline of 20 MB")

    # Together, these clients fill more than half of the budget for unread replies, so they have two seconds.
    client = redis.Redis("127.0.0.1", port)
    client.set("large", b"x" * (1 << 20))
    before = client.info("clients")["connected_clients"]
    stalled = [connect() for _ in range(2)]
    for connection in stalled:
        connection.sendall(b"PING\r\nMGET" + b" large" * 50 + b"\r\n")
        connection.recv(1)
    deadline = time.monotonic() + 60
    while client.info("clients")["connected_clients"] >= before + len(stalled):
        expect(time.monotonic() < deadline, True, "a client that does not read is disconnected")
        time.sleep(0.1)


checks = cases, expiry, scan, interfaces, library, abuse
{check.__name__: check for check in checks}[sys.argv[1]](*sys.argv[3:])
