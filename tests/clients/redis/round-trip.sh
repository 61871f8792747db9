#!/usr/bin/env bash
# A million keys of all types, or as many as the argument says, go from a Redis into three nodes and back. It prints the time and the
# peak memory of raftctl, and fails unless Redis has the same digest of its data as before.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

[[ $SERVER == raftd ]] || skip "the import needs raftd"
need /usr/bin/time
need_redis
start_nodes
port=$(free_ports 1)
start redis redis-server --bind 127.0.0.1 --port "$port" --save '' --enable-debug-command yes
cli() { redis-cli -e -p "$port" "$@"; }
wait_for "Redis" prints PONG cli ping

cli eval "
    for number = 1, tonumber(ARGV[1]) do
        local key, text = 'key:' .. number, string.format('%064d', number)
        local writes = {
            {'RPUSH', key, text, 'b', 'c'}, {'HSET', key, 'a', text, 'b', 2, 'c', 3}, {'SADD', key, text, 'b', 'c'},
            {'ZADD', key, 0.1, text, 2, 'b', 3, 'c'}, {'XADD', key, number, 'a', text}, {'PFADD', key, text, 'b', 'c'},
            {'SET', key, text, 'EX', 86400},
        }
        redis.call(unpack(writes[number % 10] or {'SET', key, text}))
    end" 0 "${1:-1000000}" > /dev/null
digest=$(cli debug digest)

copy() {
    /usr/bin/time -f "$1: %e s, %M KiB" "$RAFTCTL" --endpoints "$(commas "${NODES[@]}")" \
        "$1" redis "redis://127.0.0.1:$port"
}
copy import
cli flushall > /dev/null
copy export
expect "Redis has the same data again" "$digest" cli debug digest
