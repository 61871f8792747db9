#!/usr/bin/env bash
# The CPU time of Lua scripts on the leader of three nodes, and on one Valkey without a log. Set RAFTD to a release build.
# shellcheck source=tests/redis/common.sh
source "$(dirname "$0")/common.sh"

need python3
need_valkey
start_nodes
port=$(free_ports 1)
start valkey valkey-server --bind 127.0.0.1 --port "$port" --save ''
wait_for Valkey ask "127.0.0.1:$port" DBSIZE
python3 -m script_costs "${ROUNDS:-5}" "${ADDRESS#*:}" "${PIDS[$LEADER]}" "$port" "${PIDS[valkey]}"
