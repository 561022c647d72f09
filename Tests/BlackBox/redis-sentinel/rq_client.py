from phases import SENTINELS, finish, produce
from redis import Sentinel
from rq import Queue

SENTINEL = {"INSTANCES": SENTINELS, "MASTER_NAME": "mymaster"}

if __name__ == "__main__":
    queue = Queue(connection=Sentinel(SENTINELS).master_for("mymaster"))
    produce(lambda phase: queue.enqueue(finish, "rq", phase))
