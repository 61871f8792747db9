#!/usr/bin/env bash
# Five libraries in Sentinel mode with a password write through a killed leader, a frozen one and a rolling restart. Each appends the
# numbers of its acknowledged writes to a file of its name. The script prints how long they pause, and fails if a write is lost.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

[[ $SERVER == raftd ]] || skip "a single Redis has no Sentinel"
need node
need_redis
need_sidekiq
from_conda seaweedfs=4.18
from_pypi rq==3.1.0 redis==8.2.1
from_npm ioredis@6.2.0 redis@6.4.0
javascript sentinel.mjs

WRITERS=(ioredis node-redis go-redis redis-py sidekiq)
export PASSWORD=secret REDISCLI_AUTH=secret SENTINELS
echo "$PASSWORD" > password
read -ra own_ports < <(free_ports 7)
declare -A SENTINEL_OF=()
for i in 1 2 3; do
    SENTINEL_OF[node$i]=127.0.0.1:${own_ports[i - 1]}
    FLAGS[node$i]="--sentinel-listen ${SENTINEL_OF[node$i]} --redis-password-file password"
done

cli() { redis-cli -p "${1#*:}" "${@:2}"; }
all_serve() { for address in "${NODES[@]}"; do prints PONG cli "$address" ping || return; done; }
leader() {
    local master node
    master=$(cli "${NODES[node1]}" sentinel get-master-addr-by-name mymaster | paste -sd :)
    for node in "${!NODES[@]}"; do [[ ${NODES[$node]} != "$master" ]] || echo "$node"; done | grep .
}

# SeaweedFS keeps its folders in Redis, through go-redis. Each write is a new folder.
start_go_redis() {
    local alone=(-ip 127.0.0.1 -ip.bind 127.0.0.1)
    printf '[redis2_sentinel]\nenabled = true\naddresses = ["%s"]\nmasterName = "mymaster"\npassword = "%s"\n' \
        "${SENTINELS//,/\",\"}" "$PASSWORD" > filer.toml
    start master weed -logtostderr master "${alone[@]}" -mdir . -port "${own_ports[3]}" -port.grpc "${own_ports[4]}"
    start filer weed -logtostderr filer "${alone[@]}" -master "127.0.0.1:${own_ports[3]}.${own_ports[4]}" \
        -port "${own_ports[5]}" -port.grpc "${own_ports[6]}"
    # shellcheck disable=SC2016 # The inner shell expands it.
    start go-redis bash -c 'for ((n = 0; ; n++)); do curl -sfX POST "$0/$n/" && echo "$n" >> go-redis; sleep 0.03; done' \
        "http://127.0.0.1:${own_ports[5]}/numbers"
}

now_ms() { echo $((${EPOCHREALTIME//[.,]/} / 1000)); }

# follow WHAT COMMAND..: prints the time from the command until each has written twice. The first may have been under way.
follow() {
    local begun writer line=$1: deadline=$((SECONDS + ${PATIENCE:-10}))
    local -A before=()
    begun=$(now_ms)
    "${@:2}"
    for writer in "${WRITERS[@]}"; do before[$writer]=$(lines "$writer"); done
    while ((${#before[@]} > 0 && SECONDS < deadline)); do
        for writer in "${!before[@]}"; do
            (($(lines "$writer") >= before[$writer] + 2)) || continue
            line+=" $writer $(($(now_ms) - begun)) ms,"
            unset "before[$writer]"
        done
        sleep 0.02
    done
    echo "${line%,}"
    for writer in "${!before[@]}"; do
        # If its one sentinel freezes, it waits for a long timeout, which SeaweedFS does not let us change.
        [[ $writer == go-redis && $1 == *frozen* ]] || fail "$1: $writer does not write"
        echo "  $writer still waits"
    done
}

terminate() { kill -TERM "${PIDS[$1]}" && join "$1"; }
settle() { wait_for "the cluster to serve again" all_serve && PATIENCE=90 follow settled true > /dev/null && find_leader; }

start_nodes
# The worst order: the sentinel that the libraries ask first freezes with the leader.
SENTINELS=$(printf '%s\n' "${SENTINEL_OF[$LEADER]}" "${SENTINEL_OF[@]}" | awk '!seen[$0]++' | paste -sd ,)
touch "${WRITERS[@]}" run
ln -s sidekiq acknowledged
start ioredis node sentinel.mjs ioredis
start node-redis node sentinel.mjs node-redis
start redis-py python3 -m sentinel_writer
start worker ruby -S sidekiq --require "$SCRIPTS/programs/sidekiq_jobs.rb"
start sidekiq ruby "$SCRIPTS/programs/sidekiq_jobs.rb" produce
start_go_redis
settle

for fault in "frozen leader with the first sentinel" "next frozen leader"; do
    follow "$fault" kill -STOP "${PIDS[$LEADER]}"
    kill -CONT "${PIDS[$LEADER]}"
    settle
done
follow "killed leader" stop "$LEADER"
start_node "$LEADER"
for node in node1 node2 node3; do
    settle
    follow "stop of $node, while $LEADER leads" terminate "$node"
    start_node "$node"
done
settle

for writer in "${WRITERS[@]}"; do stop "$writer"; done
missing() { comm -23 <(sort -u "$1") <(cli "$ADDRESS" "${@:2}" | sed 's|.*/||' | sort -u); }
for writer in ioredis node-redis redis-py; do
    expect "all $(lines "$writer") writes of $writer are there" "" missing "$writer" smembers "$writer"
done
expect "all $(lines go-redis) writes of go-redis are there" "" missing go-redis keys '/numbers/*'
drain 15
expect "all $(lines sidekiq) jobs of Sidekiq have run" "" lost
expect "a subscription of ioredis has followed" "*$(tail -n 3 ioredis | head -n 1)*" tail heard
