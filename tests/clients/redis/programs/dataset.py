"""The keys that import.sh imports: `fill URL`, and `compare URL URL`, which shares no code with the import."""

import math
import sys

from redis import Redis

DATABASES = (0, 15)
HIGHEST_ID = f"{2**64 - 1}-{2**64 - 1}"


def fill_streams(client: Redis) -> None:
    with client.pipeline(transaction=False) as writes:
        for number in range(1, 2501):
            writes.execute_command("XADD", "stream", f"{number}-0", "n", number, "n", "twice")
        writes.xgroup_create("stream", "readers", "0").xgroup_create("stream", "unused", "$")
        writes.xreadgroup("readers", "ada", {"stream": ">"}, count=1500)
        writes.xreadgroup("readers", "bob", {"stream": ">"}, count=10)
        writes.xgroup_createconsumer("stream", "readers", "idle").xack("stream", "readers", "20-0")
        writes.xclaim("stream", "readers", "bob", 0, ["30-0"], retrycount=7)
        # These stay pending.
        writes.xtrim("stream", minid="10-0", approximate=False).xdel("stream", "1200-0", "2500-0")
        writes.xgroup_create("empty stream", "waiting", "$", mkstream=True)
        writes.xadd("full stream", {"a": "b"}, id=HIGHEST_ID)
        writes.execute()


def fill(url: str) -> None:
    client = Redis.from_url(url, protocol=2)
    with client.pipeline(transaction=False) as writes:
        for number in range(1000):
            writes.set(f"string:{number}", number, ex=3600 if number % 2 else None)
            writes.rpush(f"list:{number}", "a", "", "a").sadd(f"set:{number}", number, -1)
            writes.hset(f"hash:{number}", mapping={"a": number, "": ""}).zadd(f"sorted:{number}", {"a": number / 7})
        writes.set(b"\xff\0\r\n", bytes(range(256))).set("", "").set("largest", bytes(16 << 20))
        writes.rpush("list", *range(20_000)).expire("list", 3600).sadd("set", *range(20_000))
        writes.rpush("large elements", *(bytes([number]) * (1 << 20) for number in range(5)))
        writes.hset("hash", mapping={str(number): "v" * 100 for number in range(20_000)})
        writes.zadd("sorted", {str(number): math.sin(number) * 10.0 ** (number % 40 - 20) for number in range(20_000)})
        writes.zadd("sorted", {"low": -math.inf, "high": math.inf, "tiny": 2.3e-308})
        writes.execute()
    fill_streams(client)
    Redis.from_url(url, db=DATABASES[-1], protocol=2).set("string:0", "elsewhere")


def read_stream(client: Redis, key: bytes) -> object:
    found = [client.xrange(key), client.xinfo_stream(key)["last-generated-id"]]
    for group in client.xinfo_groups(key):
        name = group["name"]
        found += [name, group["last-delivered-id"], [one["name"] for one in client.xinfo_consumers(key, name)]]
        pending = client.xpending_range(key, name, "-", "+", 10_000)
        found += [(one["message_id"], one["consumer"], one["times_delivered"]) for one in pending]
    return found


def read(url: str, database: int) -> dict[bytes, object]:
    client = Redis.from_url(url, db=database, protocol=2, socket_timeout=60)
    found: dict[bytes, object] = {key: read_stream(client, key) for key in client.scan_iter(None, 1000, "stream")}
    reads = client.pipeline(transaction=False)
    for kind, add_read in {
        "string": reads.get,
        "list": lambda key: reads.lrange(key, 0, -1),
        "set": reads.smembers,
        "hash": reads.hgetall,
        "zset": lambda key: reads.zrange(key, 0, -1, withscores=True),
    }.items():
        keys = list(client.scan_iter(None, 1000, kind))
        for key in keys:
            add_read(key).ttl(key)
        replies = reads.execute()
        found |= {key: (value, ttl > 0) for key, value, ttl in zip(keys, replies[::2], replies[1::2], strict=True)}
    return found


def compare(source: str, copy: str) -> None:
    for database in DATABASES:
        left, right = read(source, database), read(copy, database)
        differing = [key for key in left.keys() | right.keys() if left.get(key) != right.get(key)]
        assert left and not differing, differing[:10]
    print("same")


if __name__ == "__main__":
    if sys.argv[1] == "fill":
        fill(sys.argv[2])
    else:
        compare(sys.argv[2], sys.argv[3])
