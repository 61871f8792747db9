#!/usr/bin/env bash
# raftd beside Valkey, with valkey-benchmark: requests per second, the pause at a failover, and memory. Set RAFTD to a release build.
# The arguments choose among the parts `durable`, `plain`, `bulk`, `failover` and `memory`.
# shellcheck source=tests/redis/common.sh
source "$(dirname "$0")/common.sh"

ROUNDS=${ROUNDS:-5} DURATION=${DURATION:-3} KILLS=${KILLS:-21} ELEMENTS=${ELEMENTS:-1000000}
(($# > 0)) || set -- durable plain bulk failover memory
need_valkey

median() { sort -g "$1" | awk '{ all[NR] = $1 } END { print (all[int((NR + 1) / 2)] + all[int(NR / 2) + 1]) / 2 }'; }
range_of() { sort -g "$1" | sed -n '1p;$p' | paste -sd -; }

stop_all() {
    local name
    for name in "${!PIDS[@]}"; do stop "$name" && rm -rf "${WORK:?}/$name"; done
    NODES=()
}

# start_valkey NAME OPTION..: sets VALKEY. No snapshot and no rewrite of its log competes with the load.
start_valkey() {
    VALKEY=127.0.0.1:$(free_ports 1)
    mkdir "$1"
    start "$1" valkey-server --bind 127.0.0.1 --port "${VALKEY#*:}" --dir "$1" --save '' --auto-aof-rewrite-percentage 0 "${@:2}"
    wait_for "$1" ask "$VALKEY" DBSIZE
}

has_synced_everywhere() { [[ $(printf 'SET ready 1\nWAITAOF 1 2 500\n' | valkey-cli -p "${VALKEY#*:}" | paste -sd ' ') == "OK 1 2" ]]; }

start_durable_valkey() {
    local durable=(--appendonly yes --appendfsync always --repl-diskless-sync-delay 0) primary replica
    start_valkey primary "${durable[@]}"
    primary=$VALKEY
    for replica in replica1 replica2; do start_valkey "$replica" "${durable[@]}" --replicaof 127.0.0.1 "${primary#*:}"; done
    VALKEY=$primary
    wait_for "both replicas" has_synced_everywhere
}

# benchmark HOST:PORT ARGUMENT..: prints commands per second. Each command of a sequence counts, although -P counts sequences.
benchmark() {
    valkey-benchmark -p "${1#*:}" --csv -c 50 -d 128 "${@:2}" > result 2> benchmark.log || fail "valkey-benchmark ${*:2} has failed"
    awk -F '","' 'NR == 2 { print $2 }' result
}

# side_by_side NAME SHARE RAFTD_ARGUMENTS [VALKEY_ARGUMENTS]: SHARE is the part of Valkey's commands that are not WAITAOF.
side_by_side() {
    local round ours theirs timed=(-r 100000 --warmup 1 --duration "$DURATION")
    read -ra ours <<< "$3"
    read -ra theirs <<< "${4:-$3}"
    rm -f raftd.rates valkey.rates
    for ((round = 0; round < ROUNDS; round++)); do
        find_leader
        benchmark "${NODES[$LEADER]}" "${timed[@]}" "${ours[@]}" | awk '{ printf "%d\n", $1 }' >> raftd.rates
        benchmark "$VALKEY" "${timed[@]}" "${theirs[@]}" | awk "{ printf \"%d\\n\", \$1 * $2 }" >> valkey.rates
    done
    echo "$(median raftd.rates) $(range_of raftd.rates) $(median valkey.rates) $(range_of valkey.rates)" | awk -v name="$1" '{
        printf "%-28s raftd %7d/s (%s)\tValkey %7d/s (%s)\tratio %.2f\n", name, $1, $2, $3, $4, $1 / $3
    }'
}

SET='SET key:__rand_int__ __data__'

durable() {
    echo "Both sides acknowledge a write when it is on the disks of two of three nodes."
    start_nodes
    start_durable_valkey
    side_by_side "SET" 1/2 "-- $SET" "-- $SET ; WAITAOF 1 1 0"
    side_by_side "SET, pipelines of 16" 16/17 "-P 16 -- $SET" "-- 16 $SET ; WAITAOF 1 1 0"
    # With one key the tree costs next to nothing, so this is the most that tuning it can gain.
    side_by_side "the same, of one key" 16/17 "-P 16 -- SET key __data__" "-- 16 SET key __data__ ; WAITAOF 1 1 0"
}

plain() {
    local address
    echo "Valkey is one node without a log."
    start_nodes
    start_valkey alone
    for address in "$ADDRESS" "$VALKEY"; do benchmark "$address" -r 100000 -n 100000 --sequential -P 16 -t set > /dev/null; done
    side_by_side "GET" 1 "-- GET key:__rand_int__"
    side_by_side "LPUSH and RPOP" 1 "-- LPUSH list __data__ ; RPOP list"
    side_by_side "ZADD" 1 "-- ZADD sorted __rand_int__ member:__rand_1st__"
}

# load_beside_pings NAME HOST:PORT PROCESS
load_beside_pings() {
    local loader begin_us
    valkey-cli -p "${2#*:}" --pipe < load > loader.log &
    loader=$!
    while kill -0 "$loader" 2> /dev/null; do
        begin_us=${EPOCHREALTIME/[.,]/}
        ask "$2" PING > /dev/null || fail "$1 has not answered a PING"
        echo $(((${EPOCHREALTIME/[.,]/} - begin_us) / 1000)) >> "$1.waits"
        sleep 0.02
    done
    wait "$loader" || fail "the load of $1 has failed"
    awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/${PIDS[$3]}/status" >> "$1.peaks"
}

bulk() {
    local round name
    echo "One client pipes $ELEMENTS SETs of scattered keys, while others connect and send PING."
    awk -v count="$ELEMENTS" 'BEGIN {
        for (i = 0; i < count; i++) printf "*3\r\n$3\r\nSET\r\n$14\r\nkey:%010d\r\n$5\r\nvalue\r\n", i * 7919 % count
    }' > load
    for ((round = 0; round < ROUNDS; round++)); do
        start_nodes
        start_durable_valkey
        load_beside_pings raftd "$ADDRESS" "$LEADER"
        load_beside_pings Valkey "$VALKEY" primary
        stop_all
    done
    for name in raftd Valkey; do
        echo "$name: a PING takes $(median $name.waits) ms ($(range_of $name.waits)), and memory peaks at $(median $name.peaks) MiB"
    done
}

failover() {
    local kill node survivor begin_us
    start_nodes
    for ((kill = 0; kill < KILLS; kill++)); do
        find_leader
        for node in "${!NODES[@]}"; do if [[ $node != "$LEADER" ]]; then survivor=${NODES[$node]}; fi; done
        begin_us=${EPOCHREALTIME/[.,]/}
        stop "$LEADER"
        until ask "$survivor" SET failover "$kill" &> /dev/null; do
            ((${EPOCHREALTIME/[.,]/} - begin_us < 30000000)) || fail "no write has succeeded for 30 s"
        done
        echo $(((${EPOCHREALTIME/[.,]/} - begin_us) / 1000)) >> pauses
        start_node "$LEADER"
        wait_for "the cluster to serve again" all_answer
        # The next kill meets a settled cluster.
        sleep 1
    done
    echo "From the leader's SIGKILL to a SET on a surviving node: $(median pauses) ms ($(range_of pauses), $KILLS kills)"
}

resident_kib() { awk '/^VmRSS/ { print $2 }' "/proc/${PIDS[$1]}/status"; }

# footprint NAME COMMAND..: how much new servers grow for each element. It includes what a node of raftd keeps of its log.
footprint() {
    local node address grown=() follower
    local -A before=()
    start_nodes
    start_valkey alone
    for node in "${!NODES[@]}"; do if [[ $node != "$LEADER" ]]; then follower=$node; fi; done
    for node in "$LEADER" "$follower" alone; do before[$node]=$(resident_kib "$node"); done
    for address in "$ADDRESS" "$VALKEY"; do
        benchmark "$address" -r "$ELEMENTS" -n "$ELEMENTS" --sequential -P 16 -- "${@:2}" > /dev/null
    done
    # Time for a snapshot to end, and for allocators to return free pages.
    sleep $((4 * DURATION))
    for node in "$LEADER" "$follower" alone; do grown+=($((($(resident_kib "$node") - ${before[$node]}) * 1024 / ELEMENTS))); done
    echo "${grown[@]}" | awk -v name="$1" '{
        printf "%-28s raftd %4d (a follower %4d)\tValkey %4d\tratio %.2f\n", name, $1, $2, $3, $1 / $3
    }'
    stop_all
}

memory() {
    local fields=() field
    for field in {1..8}; do fields+=("field$field" "$(printf %020d "$field" | tr 0 v)"); done
    echo "Resident bytes for each of $ELEMENTS elements."
    footprint "string of 128" SET key:__rand_int__ __data__
    footprint "list element of 128" RPUSH list __data__
    footprint "sorted-set member of 16" ZADD sorted __rand_1st__ key:__rand_int__
    footprint "hash of eight fields of 20" HSET key:__rand_int__ "${fields[@]}"
}

for part; do
    case $part in
        durable | plain | bulk | failover | memory) "$part" ;;
        *) fail "usage: $0 [durable] [plain] [bulk] [failover] [memory]" ;;
    esac
    stop_all
done
