#!/usr/bin/env bash
# Two Python clients: etcd3gw speaks JSON, aetcd speaks gRPC.
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$0")/common.sh"

from_pypi etcd3gw==2.7.0 aetcd==1.0.0
start_cluster 3

timeout 60 python3 - "${NODES[node1]#*:}" << 'PYTHON' || FAILURES=$((FAILURES + 1))
import sys
import etcd3gw

client = etcd3gw.client("127.0.0.1", int(sys.argv[1]))
assert client.status()["version"].startswith("3.")
assert len(client.members()) == 3
assert client.create("gw/a", "1") and not client.create("gw/a", "2")
assert client.replace("gw/a", "1", "3") and not client.replace("gw/a", "1", "4")
assert client.put("gw/b", b"\x00\xff")
assert client.get("gw/b") == [b"\x00\xff"] and client.get("gw/absent") == []
assert [item["key"] for _, item in client.get_prefix("gw/", sort_order="descend")] == [b"gw/b", b"gw/a"]
_, item = client.get("gw/a", metadata=True)[0]
assert item["version"] == "2", item

events, cancel = client.watch_prefix("gw/", start_revision=item["mod_revision"])
assert client.delete("gw/a") and not client.delete("gw/a")
seen = [(event.get("type", "PUT"), event["kv"]["key"]) for _, event in zip(range(3), events)]
assert seen == [("PUT", b"gw/a"), ("PUT", b"gw/b"), ("DELETE", b"gw/a")], seen
cancel()

lease = client.lease(100)
client.put("gw/leased", "1", lease)
assert 90 < lease.ttl() <= 100 and lease.refresh() == 100 and lease.keys() == [b"gw/leased"]
assert lease.revoke() and client.get("gw/leased") == []

first, second = client.lock("lock"), client.lock("lock")
assert first.acquire() and first.is_acquired() and not second.acquire()
assert first.release() and second.acquire() and second.release()
print("ok: etcd3gw")
PYTHON

# etcd3gw cannot log in.
require_login
timeout 60 python3 - "${NODES[node2]#*:}" << 'PYTHON'
import asyncio, os, sys
import aetcd

async def main(client):
    assert len([member async for member in client.members()]) == 3
    assert (await client.status()).leader is not None
    watch = await client.watch_prefix(b"a/", prev_kv=True)
    await client.put(b"a/1", b"one")
    assert (await client.put(b"a/1", b"two", prev_kv=True)).prev_kv.value == b"one"
    assert await client.replace(b"a/1", b"two", b"three") and not await client.replace(b"a/1", b"two", b"four")
    t = client.transactions
    succeeded, _ = await client.transaction([t.version(b"a/1") == 3], [t.put(b"a/2", b"x"), t.put(b"a/3", b"y")], [])
    assert succeeded
    assert [item.key for item in await client.get_range(b"a/1", b"a/3")] == [b"a/1", b"a/2"]
    assert (await client.delete_prefix(b"a/")).deleted == 3
    seen = []
    async for event in watch:
        seen.append((event.kv.key, event.kv.value, event.prev_kv.value))
        if len(seen) == 8:
            break
    assert seen == [(b"a/1", b"one", b""), (b"a/1", b"two", b"one"), (b"a/1", b"three", b"two"), (b"a/2", b"x", b""), (b"a/3", b"y", b""),
                    (b"a/1", b"", b"three"), (b"a/2", b"", b"x"), (b"a/3", b"", b"y")], seen
    await watch.cancel()

    lease = await client.lease(100, lease_id=4711)
    await client.put(b"leased", b"1", lease=lease)
    assert (await client.get(b"leased")).lease == 4711
    assert await lease.granted_ttl() == 100 and list(await lease.keys()) == [b"leased"] and (await lease.refresh()).TTL == 100
    await lease.revoke()
    assert await client.get(b"leased") is None

    async def increment():
        async with client.lock(b"lock"):
            counter = await client.get(b"counter")
            await client.put(b"counter", (counter.value if counter else b"") + b"|")
    await asyncio.gather(*(increment() for _ in range(5)))
    assert (await client.get(b"counter")).value == b"|||||"
    print("ok: aetcd")

async def connected():
    login = os.environ["LOGIN"] or None
    async with aetcd.Client("127.0.0.1", int(sys.argv[1]), username=login, password=login) as client:
        await main(client)

asyncio.run(connected())
PYTHON
