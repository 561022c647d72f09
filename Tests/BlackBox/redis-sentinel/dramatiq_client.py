import dramatiq
from dramatiq.brokers.redis import RedisBroker
from phases import SENTINELS, finish, produce
from redis import Sentinel

dramatiq.set_broker(RedisBroker(client=Sentinel(SENTINELS).master_for("mymaster")))


@dramatiq.actor
def job(phase):
    finish("dramatiq", phase)


if __name__ == "__main__":
    produce(job.send)
