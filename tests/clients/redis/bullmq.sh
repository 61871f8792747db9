#!/usr/bin/env bash
# BullMQ: results, delays, priorities, retries and flows; then jobs while the leader is killed.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

read_kills "$@"
need node
from_npm bullmq@6.9.0 ioredis@6.2.0
javascript bullmq.mjs
start_nodes

timeout 60 node bullmq.mjs check
start worker node bullmq.mjs work
enqueue_under_kills node bullmq.mjs produce
drain 20
report_jobs BullMQ
