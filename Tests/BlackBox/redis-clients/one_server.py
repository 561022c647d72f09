"""Usage: one_server.py PID PORT PORT PORT, with base ports. It kills the last node, which has that process ID."""

import os
import signal
import socket
import sys
import time

import redis

bases = [int(port) for port in sys.argv[2:]]


def client(node, db=0, offset=3):
    return redis.Redis("127.0.0.1", bases[node] + offset, db, socket_timeout=60, decode_responses=True)


def expect(actual, expected):
    assert actual == expected, f"got {actual!r:.300}, expected {expected!r:.300}"


def until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, "the condition has not come true"
        time.sleep(0.02)


def blocked_at(node):
    return client(node).info("clients")["blocked_clients"]


def block(node, command, db=0):
    """Returns a connection whose command waits at the runner."""
    before = blocked_at(node)
    connection = redis.Connection("127.0.0.1", bases[node] + 3, db, socket_timeout=60, decode_responses=True)
    connection.send_command("CLIENT", "ID")
    connection.id = connection.read_response()
    connection.send_command(*command.split())
    until(lambda: blocked_at(node) > before)
    client(node, db).incr("behind")
    return connection


def subscriber(node, pattern, offset=3):
    messages = client(node, offset=offset).pubsub()
    messages.psubscribe(pattern)
    expect(messages.get_message(timeout=60)["type"], "psubscribe")
    return lambda: "{channel} {data}".format(**messages.get_message(timeout=60))


def waiters_are_served_in_the_order_of_their_arrival():
    waiters = []
    for node in (2, 0, 1, 0):
        waiters.append(block(node, "BLPOP other jobs 0"))
    # A pipeline is not a transaction, so the waiters come between its commands.
    expect(client(1).pipeline(False).rpush("jobs", *"abcde").llen("jobs").delete("jobs").execute(), [5, 1, 1])
    expect([waiter.read_response()[1] for waiter in waiters], list("abcd"))


def a_waiter_that_has_left_takes_nothing():
    for node in range(3):
        block(node, "BLMOVE jobs taken LEFT LEFT 0").disconnect()
        until(lambda node=node: blocked_at(node) == 0)
    unblocked = block(1, "BLPOP jobs 0")
    expect((client(2).client_unblock(unblocked.id), unblocked.read_response()), (True, None))
    expect((client(0).blpop("jobs", 0.05), client(1).xread({"stream": "$"}, block=50)), (None, []))
    expect((client(0).rpush("jobs", "a"), client(0).lpop("jobs")), (1, "a"))


def a_stream_is_read_from_the_arrival_on():
    client(0).xadd("stream", {"f": "old"}, "1-0")
    reader = block(1, "XREAD BLOCK 0 STREAMS stream $")
    client(2).xadd("stream", {"f": "new"}, "2-0")
    expect(reader.read_response(), [["stream", [["2-0", ["f", "new"]]]]])


def a_pipeline_keeps_its_order_and_its_databases():
    with socket.create_connection(("127.0.0.1", bases[1] + 3), timeout=60) as raw:
        raw.sendall(b"SELECT 1\r\nINCR n\r\nGET n\r\nSELECT 2\r\nDECR n\r\n" * 3 + b"INCR m\r\n" * 300)
        raw.shutdown(socket.SHUT_WR)
        expected = "".join(f"+OK :{n} $1 {n} +OK :-{n} " for n in (1, 2, 3)) + " ".join(f":{n + 1}" for n in range(300))
        expect(raw.makefile().read().split(), expected.split())
    expect(client(0).info("keyspace")["db2"], {"keys": 2, "expires": 0, "avg_ttl": 0})


def a_change_at_another_node_ends_a_watch():
    with client(0).pipeline() as transaction:
        transaction.watch("absent")
        client(1).pipeline(False).set("absent", 1).delete("absent").execute()
        transaction.multi()
        try:
            raise AssertionError(f"EXEC has returned {transaction.set('absent', 2).execute()}")
        except redis.WatchError:
            expect(client(2).exists("absent"), 0)


def what_is_too_large_has_no_effect():
    large = "x" * (1 << 20)
    pipeline = client(1).pipeline(False).set("large", large).rpush("list", "a", large + "x")
    pipeline.rpush("list", *[large] * 19).mget(["large"] * 19).set("k" * 5000, 1)
    pipeline.eval("redis.call('rpush', 'list', 1) redis.pcall('select', 1)", 0).exists("list", "large")
    replies = [str(reply).split()[0] for reply in pipeline.execute(raise_on_error=False)]
    expect(replies, ["True"] + ["REFUSED"] * 5 + ["1"])


def scripts_and_transactions_have_info():
    expect(client(0).eval("return redis.call('info'):match('redis_version:(%d)')", 0), "7")
    expect(client(0).pipeline().info().execute()[0]["role"], "master")


def messages_and_keys_stay_at_their_port():
    atomic, shared = subscriber(0, "*"), subscriber(0, "*", offset=2)
    expect(client(1).pipeline().set("own", 1).publish("news", "a").execute(), [True, 1])
    expect((client(2, offset=2).publish("news", "b"), client(2).publish("news", "c")), (1, 1))
    expect((atomic(), atomic(), shared()), ("news a", "news c", "news b"))
    other = client(1, offset=2)
    expect((other.keys(), other.dbsize(), other.flushall(), client(2).get("own")), ([], 0, True, "1"))


def keys_expire_without_a_read():
    client(0).config_set("notify-keyspace-events", "Ex")
    expect(client(1, 5).config_get("notify*"), {"notify-keyspace-events": "xE"})
    events = subscriber(1, "__key*")
    client(2, 5).set("brief", 1, px=50)
    expect(events(), "__keyevent@5__:expired brief")


def tools_see_the_clients_of_other_nodes():
    worker = client(2, 4)
    worker.client_setname("worker")
    assert "worker" in [entry["name"] for entry in client(0).client_list()]
    client(0).config_set("slowlog-log-slower-than", 0)
    with client(1).monitor() as monitor:
        worker.execute_command("HELLO", 2, "AUTH", "default", "secret")
        worker.eval("redis.call('get', ARGV[1])", 0, "a\r\n+b")
        lines = [monitor.connection.read_response() for _ in range(3)]
        expect(worker.eval("for i = 1, 9 do redis.call('echo', ARGV[1]) end return 1", 0, "x" * 1_000_000), 1)
    assert "secret" not in lines[0], lines
    expect(lines[2].split(" ", 1)[1], r'[4 lua] "get" "a\r\n+b"')
    until(lambda: [entry[-1] for entry in client(0).execute_command("SLOWLOG", "GET", 1)] == ["worker"])


def the_waiters_of_a_killed_node_take_nothing_and_the_others_go_on():
    # That node runs some of these databases.
    waiters = [(block(2, "BLPOP last 0", db), block(0, "BLPOP last 0", db)) for db in range(16)]
    os.kill(int(sys.argv[1]), signal.SIGKILL)
    for db, (dead, living) in enumerate(waiters):
        try:
            raise AssertionError(f"a killed node has replied {dead.read_response()}")
        except redis.ConnectionError:
            client(1, db).incr("behind")
        expect((client(1, db).rpush("last", db), living.read_response()), (1, ["last", str(db)]))


for check in (
    waiters_are_served_in_the_order_of_their_arrival,
    a_waiter_that_has_left_takes_nothing,
    a_stream_is_read_from_the_arrival_on,
    a_pipeline_keeps_its_order_and_its_databases,
    a_change_at_another_node_ends_a_watch,
    what_is_too_large_has_no_effect,
    scripts_and_transactions_have_info,
    messages_and_keys_stay_at_their_port,
    keys_expire_without_a_read,
    tools_see_the_clients_of_other_nodes,
    the_waiters_of_a_killed_node_take_nothing_and_the_others_go_on,
):
    check()
    print(check.__name__.replace("_", " "), flush=True)
