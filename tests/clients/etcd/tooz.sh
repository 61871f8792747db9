#!/usr/bin/env bash
# OpenStack's coordination library, over JSON: locks and groups, with two members on different nodes.
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$0")/common.sh"

from_pypi tooz==9.1.0 etcd3gw==2.7.0
start_cluster 3

timeout 120 python3 - "${NODES[node1]}" "${NODES[node2]}" << 'PYTHON'
import sys
from tooz import coordination

def member(name, address):
    coordinator = coordination.get_coordinator(f"etcd3+http://{address}?lock_timeout=4", name)
    coordinator.start()
    return coordinator

one, two = member(b"one", sys.argv[1]), member(b"two", sys.argv[2])

first, second = one.get_lock(b"lock"), two.get_lock(b"lock")
assert first.acquire(blocking=False)
assert not second.acquire(blocking=False)
assert first.heartbeat()
assert first.release()
assert second.acquire(blocking=False)
print("ok: a lock has one holder")
assert not first.acquire(blocking=False)
assert first.acquire(blocking=30)
assert not second.release()
assert first.release()
print("ok: a lock without heartbeats expires")

one.create_group(b"group").get()
try:
    two.create_group(b"group").get()
    sys.exit("FAILED: a group was created twice")
except coordination.GroupAlreadyExist:
    pass
assert two.get_groups().get() == [b"group"]
one.join_group(b"group", {"zone": "a"}).get()
two.join_group(b"group").get()
assert two.get_members(b"group").get() == {b"one", b"two"}
assert two.get_member_capabilities(b"group", b"one").get() == {"zone": "a"}
one.update_capabilities(b"group", {"zone": "b"}).get()
assert two.get_member_capabilities(b"group", b"one").get() == {"zone": "b"}
one.heartbeat()
one.stop()
assert two.get_members(b"group").get() == {b"two"}
two.leave_group(b"group").get()
two.delete_group(b"group").get()
assert two.get_groups().get() == []
two.stop()
print("ok: groups")
PYTHON
