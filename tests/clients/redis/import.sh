#!/usr/bin/env bash
# `raftctl import redis` and `export redis` with a real Redis: every type, a password, TLS, a failover, and what it refuses.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

[[ $SERVER == raftd ]] || skip "the import needs raftd"
need openssl
need_redis
from_pypi rq==3.1.0 redis==8.2.1
start_nodes

read -r port tls_port < <(free_ports 2)
quietly() { "$@" &> attempt || fail "$*: $(cat attempt)"; }
new_key=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90)
quietly "${new_key[@]}" -subj /CN=ca -keyout ca-key.pem -out ca.pem
quietly "${new_key[@]}" -subj /CN=redis -keyout key.pem -out cert.pem -CA ca.pem -CAkey ca-key.pem \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
start source redis-server --bind 127.0.0.1 --port "$port" --save '' --requirepass s3/cret --tls-port "$tls_port" \
    --tls-cert-file cert.pem --tls-key-file key.pem --tls-ca-cert-file ca.pem
source=redis://:s3%2Fcret@127.0.0.1:$port
at_source() { REDISCLI_AUTH=s3/cret redis-cli -p "$port" "$@"; }
import() { "$RAFTCTL" --endpoints "$(commas "${NODES[@]}")" --output text import redis "$@"; }
wait_for "the source" prints PONG at_source ping
python3 -m dataset fill "$source"

expect "a wrong password is not shown" "*wrong user or password exit=5" import "redis://:wrong@127.0.0.1:$port"
expect "the import" "*copied 5* keys * in 2 databases*" import "$source"
expect "another client finds the same" same python3 -m dataset compare "$source" "$REDIS_URL"
expect "keys are not overwritten" "*pass --replace*exit=6" import "$source"
RAFTCTL_REDIS_PASSWORD=s3/cret expect "one database, over TLS" "*copied 1 key * in 1 database*" \
    import "rediss://127.0.0.1:$tls_port/15" --replace --redis-cacert ca.pem --redis-cert cert.pem --redis-key key.pem

quietly ask "$ADDRESS" FLUSHALL
import "$source" &> interrupted.log &
importing=$!
until [[ $(ask "$ADDRESS" DBSIZE) != :0 ]] || ! kill -0 "$importing"; do :; done
stop "$LEADER"
start_node "$LEADER"
wait "$importing" || fail "the import has not survived a failover"
wait_for "the cluster to serve again" all_serve
expect "the same after a failover" same python3 -m dataset compare "$source" "$REDIS_URL"

export_back() { "$RAFTCTL" --endpoints "$(commas "${NODES[@]}")" export redis "$source" --replace; }
quietly at_source flushall
find_leader
export_back &> interrupted.log &
exporting=$!
until [[ $(at_source dbsize) != 0 ]] || ! kill -0 "$exporting"; do :; done
stop "$LEADER"
start_node "$LEADER"
wait "$exporting" || fail "the export has not survived a failover"
wait_for "the cluster to serve again" all_serve
expect "the same after the way back, through a failover" same python3 -m dataset compare "$source" "$REDIS_URL"

start writer redis-cli -p "${ADDRESS#*:}" -r -1 -i 0.002 set constant 1
wait_for "the writer" prints :1 ask "$ADDRESS" EXISTS constant
expect "the export notices a writer that changes nothing" "*the cluster was written to*exit=6" export_back
stop writer

REDISCLI_AUTH=s3/cret start writer redis-cli -p "$port" -r -1 -i 0.002 incr busy
wait_for "the writer" prints 1 at_source exists busy
expect "a writer is noticed" "*busy in database 0 has*exit=6" import "$source" --replace
stop writer

quietly at_source setrange huge $((16 << 20)) x
expect "a value above the limit" "*huge in database 0 has a value of *16777217 bytes*exit=2" import "$source" --replace
expect "is found before anything is deleted" :1 ask "$ADDRESS" EXISTS stream
