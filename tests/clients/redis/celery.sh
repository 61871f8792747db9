#!/usr/bin/env bash
# Celery with Redis as broker and result backend: results, a countdown, a chord and remote control; then jobs while the leader is killed.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

read_kills "$@"
from_pypi "celery[redis]==5.7.0" kombu==5.7.0 redis==8.2.1
start_nodes

# The worker sometimes crashes when it loses its connection, also with Redis.
C_FORCE_ROOT=1 supervise worker celery --app celery_jobs worker --concurrency 2 --without-mingle --without-gossip
timeout 90 python3 -m celery_jobs check
enqueue_under_kills python3 -m celery_jobs produce
drain 30
report_jobs Celery
