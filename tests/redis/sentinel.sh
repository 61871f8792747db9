#!/usr/bin/env bash
# ioredis with every node as a Sentinel: it finds the leader, and the next one while the first stays dead.
# shellcheck source=tests/redis/common.sh
source "$(dirname "$0")/common.sh"

[[ $SERVER == raftd ]] || skip "a single Redis has no Sentinel"
need node
from_npm bullmq@6.9.0 ioredis@6.2.0
javascript sentinel.mjs
start_nodes

start client node sentinel.mjs "${NODES[@]}"
wait_for "the first writes" grep '^master ' client.log
expect "the Sentinels name the leader" "master $ADDRESS" grep '^master ' client.log
kill_leader
touch killed
join client
find_leader
expect "the client follows the leader, and keeps its writes and its subscription" "then ${NODES[$LEADER]}" grep '^then ' client.log
