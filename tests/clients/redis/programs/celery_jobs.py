"""The tasks that celery.sh gives to Celery. As a program, it checks features (`check`) or enqueues (`produce`)."""

import os
import sys

from celery import Celery, chord
from kombu.exceptions import OperationalError
from redis import RedisError

import ledger

app = Celery(broker=os.environ["REDIS_URL"] + "/0", backend=os.environ["REDIS_URL"] + "/1")
app.conf.update(
    task_acks_late=True,
    broker_connection_max_retries=None,
    # The visibility timeout brings back a task that a worker has received and could not acknowledge.
    broker_transport_options={
        "visibility_timeout": 3,
        "unacked_restore_interval": 1,
        "unacked_restore_throttle": 1,
        "unacked_mutex_expire": 2,
    },
)


@app.task(name="total")
def total(numbers: list[int]) -> int:
    return sum(numbers)


@app.task(name="note", ignore_result=True)
def note(number: int) -> None:
    ledger.note("run", number)


def check() -> None:
    assert total.delay([1, 2]).get() == 3
    assert total.apply_async([[4]], countdown=0.3).get() == 4
    print("ok: results, and a countdown")
    assert isinstance(total.delay(["x"]).get(propagate=False), TypeError)
    print("ok: a failure")
    assert chord(total.s([number, number]) for number in range(10))(total.s()).get() == 90
    print("ok: a chord")
    assert len(app.control.ping(timeout=30, limit=1)) == 1
    print("ok: remote control")


def produce() -> None:
    ledger.produce(note.delay, (OperationalError, RedisError), pause_s=0.01)


if __name__ == "__main__":
    {"check": check, "produce": produce}[sys.argv[1]]()
