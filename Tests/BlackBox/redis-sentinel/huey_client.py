from huey import RedisHuey
from phases import SENTINELS, finish, produce
from redis import Sentinel

master = Sentinel(SENTINELS).master_for("mymaster")
huey = RedisHuey(connection_pool=master.connection_pool)
job = huey.task()(finish)

if __name__ == "__main__":
    produce(lambda phase: job("huey", phase))
