#!/usr/bin/env bash
# RQ: results, a dependency, a retry and a failure; then jobs while the leader is killed.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

read_kills "$@"
from_pypi rq==3.1.0 redis==8.2.1
start_nodes

# A worker exits on some errors, and relies on a supervisor.
start_workers() {
    local name
    for name in worker1 worker2; do supervise "$name" python3 -m rq_jobs work; done
}

start_workers
timeout 60 python3 -m rq_jobs check
enqueue_under_kills python3 -m rq_jobs produce
drain 5
stop worker1
stop worker2
python3 -m rq_jobs recover
start_workers
drain 15
report_jobs RQ
