"""Dramatiq and Huey for the test of an undo. Each job appends its number to a file named after its library.

Usage: undo_jobs dramatiq | huey | enqueue FIRST END
"""

import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from huey import RedisHuey
from redis import Redis
from redis.backoff import ConstantBackoff
from redis.retry import Retry

import ledger

# Concurrent writes share their commits.
THREADS = 32

connection = Redis.from_url(os.environ["REDIS_URL"], retry=Retry(ConstantBackoff(0.05), 1200), socket_timeout=600)
broker = RedisBroker(client=connection)
actor = dramatiq.actor(ledger.note, broker=broker)
huey = RedisHuey("jobs", results=False, connection_pool=connection.connection_pool, read_timeout=30)
task = huey.task()(ledger.note)


def work_for_dramatiq() -> None:
    dramatiq.Worker(broker, worker_threads=THREADS, worker_timeout=200).start()
    signal.pause()


def work_for_huey() -> None:
    huey.create_consumer(workers=THREADS, periodic=False).run()


def enqueue() -> None:
    def send(number: int) -> None:
        actor.send("dramatiq", number)
        task("huey", number)

    with ThreadPoolExecutor(THREADS) as threads:
        list(threads.map(send, range(int(sys.argv[2]), int(sys.argv[3]))))


if __name__ == "__main__":
    {"dramatiq": work_for_dramatiq, "huey": work_for_huey, "enqueue": enqueue}[sys.argv[1]]()
