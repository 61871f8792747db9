"""What redis-py.sh does with redis-py. The argument names one of the three functions at the end."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor

from redis import Redis, WatchError

URL = os.environ["REDIS_URL"]
TOKEN = b"holder"


def check_types(client: Redis) -> None:
    assert client.set("text", "a", ex=100) and client.get("text") == "a" and 0 < client.ttl("text") <= 100
    assert client.rpush("list", 1, 2) == 2 and list(client.blpop("list", 1)) == ["list", "1"]
    assert client.hset("hash", mapping={"a": 1}) == 1 and client.hgetall("hash") == {"a": "1"}
    assert client.sadd("set", "a", "b") == 2 and set(client.smembers("set")) == {"a", "b"}
    assert client.zadd("sorted", {"a": 2.5, "b": 1}) == 2
    assert [tuple(pair) for pair in client.zrange("sorted", 0, -1, withscores=True)] == [("b", 1), ("a", 2.5)]
    entry = client.xadd("stream", {"a": 1})
    assert client.xrange("stream") == [(entry, {"a": "1"})]
    assert set(client.scan_iter(count=2)) == {"text", "list", "hash", "set", "sorted", "stream"}


def check_transactions(client: Redis) -> None:
    assert client.pipeline().incr("n").incr("n").execute() == [1, 2]
    assert client.register_script("return redis.call('incrby', KEYS[1], ARGV[1])")(["n"], [3]) == 5
    with client.pipeline() as watching:
        watching.watch("n")
        client.incr("n")
        watching.multi()
        try:
            watching.set("n", 0).execute()
        except WatchError:
            assert client.get("n") == "6"
        else:
            raise AssertionError("WATCH has missed a write")


def check_messages(client: Redis) -> None:
    with client.pubsub() as subscriber:
        subscriber.psubscribe("news.*")
        assert subscriber.get_message(timeout=30)["type"] == "psubscribe"
        assert client.publish("news.today", "hello") == 1
        assert subscriber.get_message(timeout=30)["data"] == "hello"
        subscriber.punsubscribe()
        assert subscriber.get_message(timeout=30)["type"] == "punsubscribe"


def check_lock(client: Redis) -> None:
    def increment(_: int) -> None:
        with client.lock("lock", timeout=30, sleep=0.002):
            client.set("guarded", int(client.get("guarded") or 0) + 1)

    with ThreadPoolExecutor(4) as threads:
        list(threads.map(increment, range(40)))
    assert client.get("guarded") == "40"
    assert client.lock("lock", timeout=0.1).acquire() and client.lock("lock").acquire(blocking_timeout=30)


def check() -> None:
    for protocol in (2, 3):
        client = Redis.from_url(URL, protocol=protocol, decode_responses=True)
        client.flushall()
        for part in (check_types, check_transactions, check_messages, check_lock):
            part(client)
        print(f"ok: types, transactions, messages and the lock, in RESP{protocol} at {URL}")


def acquire() -> None:
    assert Redis.from_url(URL).lock("held", timeout=600).acquire(token=TOKEN)


def release() -> None:
    lock = Redis.from_url(URL).lock("held", timeout=600)
    assert not lock.acquire(blocking=False)
    lock.local.token = TOKEN
    assert lock.extend(10)
    lock.release()
    assert lock.acquire(blocking=False)
    print("ok: a lock outlives the leader")


if __name__ == "__main__":
    {"check": check, "acquire": acquire, "release": release}[sys.argv[1]]()
