"""redis-py raises each refusal. Usage: refusals.py PORT <refusals.txt"""

import sys

import redis

client = redis.Redis("127.0.0.1", int(sys.argv[1]))
for line in sys.stdin:
    try:
        client.execute_command(*line.replace("LARGE", "x" * 2_000_000).split()[1:])
        sys.exit(f"redis-py does not raise {line}")
    except redis.ResponseError:
        pass
