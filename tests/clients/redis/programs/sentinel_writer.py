"""What sentinel.sh does with redis-py. It listens to no sentinel, so only its timeout ends the wait for a leader."""

import itertools
import os
import time

from redis import RedisError, Sentinel
from redis.backoff import NoBackoff
from redis.retry import Retry

TIMEOUT_S = 0.5


def main() -> None:
    addresses = [address.split(":") for address in os.environ["SENTINELS"].split(",")]
    # By default it repeats a question to a sentinel that is down for seconds, before it asks the next.
    impatient = {"socket_timeout": TIMEOUT_S, "retry": Retry(NoBackoff(), 0)}
    sentinel = Sentinel([(host, int(port)) for host, port in addresses], sentinel_kwargs=impatient)
    master = sentinel.master_for("mymaster", password=os.environ["PASSWORD"], socket_timeout=TIMEOUT_S)
    with open("redis-py", "a", buffering=1) as acknowledged:
        for number in itertools.count():
            try:
                master.sadd("redis-py", number)
                print(number, file=acknowledged)
            except RedisError as error:
                print(error)
            time.sleep(0.01)


if __name__ == "__main__":
    main()
