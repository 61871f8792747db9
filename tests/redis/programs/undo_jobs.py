"""Dramatiq and RQ for the test of an undo. Each job appends its number to the file that is named after its library.

Usage: undo_jobs dramatiq | rq | enqueue FIRST END
"""

import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from redis import Redis
from redis.backoff import ConstantBackoff
from redis.retry import Retry
from rq import Queue, SimpleWorker

import ledger

connection = Redis.from_url(os.environ["REDIS_URL"], retry=Retry(ConstantBackoff(0.05), 1200), socket_timeout=600)
broker = RedisBroker(client=connection)
actor = dramatiq.actor(ledger.note, broker=broker)
queue = Queue(connection=connection)


def work_for_dramatiq() -> None:
    dramatiq.Worker(broker, worker_threads=4, worker_timeout=50).start()
    signal.pause()


def work_for_rq() -> None:
    SimpleWorker([queue], connection=connection).work(logging_level="WARNING")


def enqueue() -> None:
    numbers = range(int(sys.argv[2]), int(sys.argv[3]))
    # Concurrent writes share their commits.
    with ThreadPoolExecutor(16) as threads:
        list(threads.map(lambda number: actor.send("dramatiq", number), numbers))

    jobs = [Queue.prepare_data(ledger.note, ("rq", number), result_ttl=0) for number in numbers]
    for first in range(0, len(jobs), 100):
        queue.enqueue_many(jobs[first : first + 100])


if __name__ == "__main__":
    {"dramatiq": work_for_dramatiq, "rq": work_for_rq, "enqueue": enqueue}[sys.argv[1]]()
