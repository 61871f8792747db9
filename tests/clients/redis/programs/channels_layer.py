"""What channels.sh does with the channel layer: `work` or `produce`. Neither catches an error."""

import asyncio
import os
import sys

from channels_redis.core import RedisChannelLayer

import ledger

# A consumer that starts slowly must not fill the channel.
layer = RedisChannelLayer(hosts=[os.environ["REDIS_URL"]], capacity=10_000)


async def work() -> None:
    while True:
        message = await layer.receive("jobs")
        ledger.note("run", message["number"])


async def produce() -> None:
    await ledger.produce_without_errors(lambda number: layer.send("jobs", {"type": "job", "number": number}))


if __name__ == "__main__":
    asyncio.run({"work": work, "produce": produce}[sys.argv[1]]())
