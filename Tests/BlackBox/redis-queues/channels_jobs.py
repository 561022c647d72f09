"""Django Channels: a worker takes messages from a channel, and answers to a group. This is also Django's settings."""

import os

from channels.consumer import AsyncConsumer
from channels.layers import get_channel_layer
from channels.routing import ChannelNameRouter
from jobs import URL, names, perform

INSTALLED_APPS = ["channels"]
ASGI_APPLICATION = "channels_jobs.application"
# With the default timeout of redis-py 8, an idle worker dies after 5 seconds, also with Redis.
host = {"address": URL, "socket_timeout": None}
CHANNEL_LAYERS = {"default": {"BACKEND": "channels_redis.core.RedisChannelLayer", "CONFIG": {"hosts": [host]}}}


class Consumer(AsyncConsumer):
    async def job(self, message):
        await self.channel_layer.group_send("results", {"type": "result", "value": perform(message["name"])})


application = ChannelNameRouter({"jobs": Consumer.as_asgi()})


async def produce():
    os.environ["DJANGO_SETTINGS_MODULE"] = __name__
    layer = get_channel_layer()
    channel = await layer.new_channel()
    await layer.group_add("results", channel)
    for _ in [await layer.send("jobs", {"type": "job", "name": name}) for name in names()]:
        print((await layer.receive(channel))["value"])
    await layer.group_discard("results", channel)
    await layer.close_pools()
