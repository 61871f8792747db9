"""What rq.sh does with RQ. The argument names one of the four functions at the end."""

import os
import sys
import time

from redis import Redis, RedisError
from redis.backoff import ConstantBackoff
from redis.retry import Retry as Reconnect
from rq import Queue, Retry, Worker

import ledger

connection = Redis.from_url(os.environ["REDIS_URL"], retry=Reconnect(ConstantBackoff(0.05), 200))
queue = Queue(connection=connection)


def check() -> None:
    first = queue.enqueue("operator.add", 1, 2)
    second = queue.enqueue("operator.mul", 3, 4, depends_on=first)
    assert [job.latest_result(timeout=30).return_value for job in (first, second)] == [3, 12]
    print("ok: results, and a dependency")
    failing = queue.enqueue("operator.truediv", 1, 0, retry=Retry(max=2))
    while failing not in queue.failed_job_registry:
        time.sleep(0.05)
    failing.refresh()
    assert failing.retries_left == 0
    assert "ZeroDivisionError" in failing.latest_result().exc_string
    failing.delete()
    print("ok: retries, and a failure")


def work() -> None:
    Worker([queue], connection=connection).work(logging_level="WARNING")


def produce() -> None:
    def enqueue(number: int) -> None:
        queue.enqueue(ledger.note, "run", number, result_ttl=0, retry=Retry(max=100))

    ledger.produce(enqueue, (RedisError,), pause_s=0.03)


def recover() -> None:
    """Requeues the jobs that stopped workers have left. RQ would too, after fixed times of 1 to 15 minutes."""
    taken = queue.intermediate_queue.get_job_ids() + queue.started_job_registry.get_job_ids(cleanup=False)
    jobs = [job for job_id in set(taken) if (job := queue.fetch_job(job_id))]
    for job in jobs:
        queue.intermediate_queue.remove(job.id)
        queue.enqueue_job(job)
    print(f"RQ: {len(jobs)} jobs that workers had taken are requeued")


if __name__ == "__main__":
    {"check": check, "work": work, "produce": produce, "recover": recover}[sys.argv[1]]()
