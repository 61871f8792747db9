#!/usr/bin/env bash
# arq, whose worker ends with its connection, while the leader changes.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

[[ $SERVER == raftd ]] || skip "one Redis has no leader to change"
from_pypi arq==0.28.0
work_through_changes arq python3 -m arq_jobs
