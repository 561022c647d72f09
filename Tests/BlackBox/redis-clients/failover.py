"""Kills the only seed of redis-py's cluster client, which has its default settings. Usage: failover.py PORT PID"""

import os
import signal
import sys
import time

import redis

port, pid = map(int, sys.argv[1:])
client = redis.RedisCluster(host="127.0.0.1", port=port)
client.set("survivor", "before")
os.kill(pid, signal.SIGKILL)
deadline = time.monotonic() + 30
failures = 0
while True:
    try:
        client.set("survivor", "after")
        break
    except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
        failures += 1
        if time.monotonic() > deadline:
            sys.exit(f"redis-py {redis.__version__} has not found another node: {error}")
        time.sleep(0.1)
if client.get("survivor") != b"after":
    sys.exit("the write after the failover is lost")
print(f"redis-py {redis.__version__} has failed over; the application saw {failures} errors")
