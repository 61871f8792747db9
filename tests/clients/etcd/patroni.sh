#!/usr/bin/env bash
# Patroni switches PostgreSQL over to its replica while the store's leader is killed; a row written before is there afterwards.
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$0")/common.sh"

# With a Python of its own: PostgreSQL refuses root, and another user may be unable to read root's Python.
install_patroni() { conda_create postgresql=16.14 python=3.11 pip && pip_install 'patroni[etcd3]==4.1.5' psycopg2-binary==2.9.13; }
install_once "patroni 4.1.5 postgresql 16.14" install_patroni
AS_USER=(env)
mkdir postgres
if ((EUID == 0)); then
    AS_USER=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups env HOME="$WORK/postgres")
    chmod 711 "$WORK"
    chown nobody postgres
    "${AS_USER[@]}" test -x "$INSTALLED/bin/patroni" || skip "the user nobody cannot read $INSTALLED; set PROGRAMS"
fi
start_cluster 3
require_login
declare -A PORT API
read -r "PORT[one]" "PORT[two]" "API[one]" "API[two]" < <(free_ports 4)

# PostgreSQL leaves Patroni's process group. It removes this file as the last step of stopping.
clean_up() {
    local file
    for file in "$WORK"/postgres/*/postmaster.pid; do
        [[ ! -e $file ]] || pg_stop "${file%/*}"
    done
}
pg_stop() { "${AS_USER[@]}" pg_ctl stop --silent --mode immediate --pgdata "$1" || true; }

start_patroni() {
    cat > "$1.yml" << YAML
scope: shop
name: $1
etcd3: {hosts: "$ENDPOINTS", protocol: http${LOGIN:+, username: $LOGIN, password: $LOGIN}}
restapi: {listen: "127.0.0.1:${API[$1]}", connect_address: "127.0.0.1:${API[$1]}"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 30, loop_wait: 2, retry_timeout: 10}
  initdb: [no-sync, {locale: C}]
postgresql:
  listen: 127.0.0.1:${PORT[$1]}
  connect_address: 127.0.0.1:${PORT[$1]}
  data_dir: $WORK/postgres/$1
  pgpass: $WORK/postgres/$1.pgpass
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
  parameters: {unix_socket_directories: "", fsync: "off"}
  pg_hba: [host all all 127.0.0.1/32 trust, host replication all 127.0.0.1/32 trust]
  basebackup: {checkpoint: fast}
YAML
    chmod 644 "$1.yml"
    start "$1" "${AS_USER[@]}" patroni "$1.yml"
}
sql() { psql --no-psqlrc --quiet --tuples-only --no-align --host 127.0.0.1 --port "${PORT[$1]}" --username postgres --command "$2"; }
roles() { patronictl -c one.yml list --format json | jq -r 'map("\(.Member) \(.Role) \(.State)") | join(", ")'; }
has_switchover_begun() { [[ $(count /service/shop/failover) == 1 ]] || has_ended switchover; }

PATIENCE=90
start_patroni one
wait_for "the primary" prints "one Leader running" roles
start_patroni two
wait_for "the replica" prints "one Leader running, two Replica streaming" roles
expect "a row is written" "" sql one "create table orders (item text); insert into orders values ('before')"

start switchover patronictl -c one.yml switchover --leader one --candidate two --force
wait_for "the switchover to begin" has_switchover_begun
kill_leader
is_running switchover || fail "the switchover ended before the leader was killed"
join switchover
wait_for "the roles to be swapped" prints "one Replica streaming, two Leader running" roles

expect "patronictl saw the switchover" '*Successfully switched over to "two"*' cat switchover.log
expect "the row is on the new primary" "f|before" sql two "select pg_is_in_recovery(), item from orders"
expect "the new primary takes writes" "" sql two "insert into orders values ('after')"
wait_for "the old primary to follow" prints "t|2" sql one "select pg_is_in_recovery(), count(*) from orders"
