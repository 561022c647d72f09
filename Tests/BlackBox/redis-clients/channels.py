"""Publish and subscribe with redis-py, and Celery's result backend. Usage: channels.py PORT PORT [CLUSTER_PORT]

The ports are those of two nodes, or twice that of a Redis.
"""

import asyncio
import socket
import sys
import time

import celery
import redis
import redis.asyncio
from celery.contrib.testing.worker import start_worker

host, here, there = "127.0.0.1", int(sys.argv[1]), int(sys.argv[2])


def expect(actual, expected, what):
    if actual != expected:
        sys.exit(f"{what}: got {actual!r:.500}, expected {expected!r:.500}")


def receive(subscription, count):
    messages = []
    deadline = time.monotonic() + 60
    while len(messages) < count and time.monotonic() < deadline:
        if message := subscription.get_message(timeout=1):
            messages.append((message["type"], message["channel"], message["data"]))
    return messages


def messages(local, remote, what):
    with local.pubsub() as subscription:
        subscription.subscribe("news")
        subscription.psubscribe("n[a-e]w*")
        expect(receive(subscription, 2), [("subscribe", b"news", 1), ("psubscribe", b"n[a-e]w*", 2)], what)
        expect([remote.publish("news", b"\xff\r\n"), remote.publish("other", "")], [2, 0], f"{what}, PUBLISH")
        expect(receive(subscription, 2), [(kind, b"news", b"\xff\r\n") for kind in ("message", "pmessage")], what)
        expect(
            [remote.pubsub_channels("n*"), remote.pubsub_numsub("news"), remote.pubsub_numpat()],
            [[b"news"], [(b"news", 1)], 1],
            f"{what}, PUBSUB",
        )

        payloads = [b"%d" % number for number in range(1000)] + [b"x" * 500_000]
        pipeline = remote.pipeline(transaction=False)
        for payload in payloads:
            pipeline.publish("newer", payload)
        expect(pipeline.execute(), [1] * len(payloads), f"{what}, a pipeline")
        expect([data for _, _, data in receive(subscription, len(payloads))], payloads, f"{what}, the order")

        expect(remote.pipeline().set("latest", what).publish("newer", "look").execute(), [True, 1], f"{what}, MULTI")
        expect([receive(subscription, 1)[0][2], local.get("latest")], [b"look", what.encode()], f"{what}, MULTI")

        subscription.unsubscribe()
        subscription.punsubscribe()
        expect(receive(subscription, 2), [("unsubscribe", b"news", 1), ("punsubscribe", b"n[a-e]w*", 0)], what)
        expect(remote.publish("news", "late"), 0, f"{what}, after UNSUBSCRIBE")


async def coroutines():
    async with redis.asyncio.Redis(host=host, port=here) as local, local.pubsub() as subscription:
        await subscription.subscribe("async")
        await subscription.get_message(timeout=60)
        redis.Redis(host, there).publish("async", "hello")
        expect((await subscription.get_message(timeout=60))["data"], b"hello", "asyncio")


def cluster(port):
    client = redis.RedisCluster(host, port)
    subscription = client.pubsub()
    subscription.subscribe("cluster")
    expect(receive(subscription, 1), [("subscribe", b"cluster", 1)], "RedisCluster")
    expect(client.publish("cluster", "hello"), 1, "RedisCluster, PUBLISH")
    expect(receive(subscription, 1), [("message", b"cluster", b"hello")], "RedisCluster")


def deaf_subscriber():
    remote = redis.Redis(host, there)
    with socket.create_connection((host, here)) as deaf:
        deaf.sendall(b"SUBSCRIBE deaf\r\n")
        deaf.recv(100)
        counts = (remote.publish("deaf", b"x" * 500_000) for _ in range(200))
        expect(0 in counts, True, "a subscriber that does not read")


def celery_application(port):
    application = celery.Celery(broker="memory://", backend=f"redis://{host}:{port}")

    @application.task(name="divide", shared=False, throws=(ZeroDivisionError,))
    def divide(left, right):
        # The caller has looked for the result by then, so it only learns of it from a message.
        time.sleep(0.5)
        return left / right

    return application


def celery_results():
    with start_worker(celery_application(there), perform_ping_check=False, shutdown_timeout=60):
        divide = celery_application(here).tasks["divide"]
        result = divide.delay(6, 3)
        expect([result.get(timeout=60), result.state], [2, "SUCCESS"], "Celery, a result")
        result.forget()
        expect(type(divide.delay(1, 0).get(timeout=60, propagate=False)), ZeroDivisionError, "Celery, a failure")
        expect(celery.group(divide.s(n, 1) for n in range(3))().get(timeout=60), [0, 1, 2], "Celery, a group")
        expect((divide.s(8, 2) | divide.s(2))().get(timeout=60), 2, "Celery, a chain")


for protocol in 2, 3:
    messages(*(redis.Redis(host, port, protocol=protocol) for port in (here, there)), f"RESP{protocol}")
asyncio.run(coroutines())
for port in sys.argv[3:]:
    cluster(int(port))
deaf_subscriber()
celery_results()
