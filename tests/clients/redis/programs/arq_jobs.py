"""What arq.sh does with arq: `work` or `produce`. Neither catches an error."""

import asyncio
import os
import sys

from arq import create_pool
from arq.connections import RedisSettings
from arq.worker import Worker

import ledger

settings = RedisSettings.from_dsn(os.environ["REDIS_URL"])


async def note(_context: object, number: int) -> None:
    ledger.note("run", number)


async def work() -> None:
    await Worker([note], redis_settings=settings).async_run()


async def produce() -> None:
    pool = await create_pool(settings)

    # arq returns None if it takes the job for a duplicate. That must show as a lost job, so the result is ignored.
    await ledger.produce_without_errors(lambda number: pool.enqueue_job("note", number))


if __name__ == "__main__":
    asyncio.run({"work": work, "produce": produce}[sys.argv[1]]())
