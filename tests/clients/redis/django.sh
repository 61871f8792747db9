#!/usr/bin/env bash
# Django's own cache backend for Redis, and a session in it that outlives the leader.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

from_pypi django==5.2.20 redis==8.2.1
start_nodes

timeout 60 python3 -m django_cache check
session=$(timeout 60 python3 -m django_cache log-in)
restart_leader
expect "a session outlives the leader" ada timeout 60 python3 -m django_cache user "$session"
