"""Asks for the master once, and then moves only at `+switch-master`. It stands in for Jedis, which Debian lacks."""

import time
from threading import Thread

from phases import SENTINELS, finish, produce
from redis import Redis, RedisError, Sentinel

master = list(Sentinel(SENTINELS).discover_master("mymaster"))


def listen(sentinel):
    while True:
        try:
            events = Redis(*sentinel, protocol=2, decode_responses=True, socket_timeout=None, retry=None).pubsub()
            events.subscribe("+switch-master")
            for event in events.listen():
                if event["type"] == "message":
                    print(sentinel, event["data"])
                    _name, _old_host, _old_port, host, port = event["data"].split(" ")
                    master[:] = host, int(port)
        except RedisError:
            time.sleep(0.2)


def write(phase):
    with Redis(*master, retry=None) as client:
        client.incr("writes")
    finish("listener", phase)


for sentinel in SENTINELS:
    Thread(target=listen, args=[sentinel], daemon=True).start()
produce(write)
