#!/usr/bin/env bash
# redis-py in both versions of the protocol: types, transactions, scripts, messages and its lock, which outlives the leader.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

from_pypi rq==3.1.0 redis==8.2.1
start_nodes

for address in "${NODES[@]}"; do REDIS_URL=redis://$address timeout 60 python3 -m client check; done
timeout 60 python3 -m client acquire
restart_leader
timeout 60 python3 -m client release
