#!/usr/bin/env bash
# Sidekiq: a scheduled job, a retry and the API; then jobs while the leader is killed. A job in progress is only in its worker.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

read_kills "$@"
need_sidekiq
start_nodes

program=$SCRIPTS/programs/sidekiq_jobs.rb
start worker ruby -S sidekiq --require "$program" --concurrency 10
timeout 60 ruby "$program" check
enqueue_under_kills ruby "$program" produce
drain 15
report_jobs "$(ruby -S sidekiq --version)"
