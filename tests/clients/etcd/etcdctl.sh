#!/usr/bin/env bash
# etcdctl's commands on three nodes; at the end, a lock and a watch that outlive the leader.
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$0")/common.sh"

need_etcd etcdctl
start_cluster 3
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=$ENDPOINTS

# json FILTER ARGUMENT..
json() { etcdctl -w json "${@:2}" | jq -r "$1"; }
# txn COMPARISONS SUCCESS FAILURE
txn() { printf '%b\n\n%b\n\n%b\n\n' "$@" | etcdctl txn; }
grant() { etcdctl lease grant "$1" | cut -d ' ' -f 2; }
words() { grep . "$1" | paste -sd ' '; }

keys() {
    expect "an empty store is at revision 1" 1 json .header.revision get a
    expect "put" OK etcdctl put a 1
    for pair in "b/1 z" "b/2 y" "b/3 x" "c 5"; do etcdctl put "${pair% *}" "${pair#* }" > /dev/null; done
    expect "put --prev-kv" "OK b/1 z" etcdctl put b/1 w --prev-kv
    expect "get" "a 1" etcdctl get a
    expect "get of an absent key" "" etcdctl get absent
    expect "revisions and version" "7 3 7 2" json '.header.revision, (.kvs[0] | .create_revision, .mod_revision, .version)' get b/1
    expect "get --prefix" "b/1 w b/2 y b/3 x" etcdctl get b/ --prefix
    expect "a range excludes its end" "a 1 b/1 w b/2 y" etcdctl get a b/3
    expect "get --from-key" "b/3 x c 5" etcdctl get b/3 --from-key
    expect "all keys" "a b/1 b/2 b/3 c" etcdctl get "" --prefix --keys-only
    expect "get --limit" "2 3 true" json '(.kvs | length), .count, .more' get b/ --prefix --limit 2
    expect "descending" "b/3 b/2" etcdctl get b/ --prefix --keys-only --order DESCEND --limit 2
    expect "sorted by value" "b/1 b/3 b/2" etcdctl get b/ --prefix --keys-only --sort-by VALUE
    expect "sorted by change" "b/2 b/3 b/1" etcdctl get b/ --prefix --keys-only --sort-by MODIFY
    expect "get --rev" "b/1 z b/2 y" etcdctl get b/ --prefix --rev 4
    expect "a future revision" "*required revision is a future revision exit=1" etcdctl get a --rev 1000
    wait_for "a serializable read" prints w etcdctl get b/1 --consistency s --print-value-only
    expect "del --prev-kv" "1 a 1" etcdctl del a --prev-kv
    expect "del of nothing keeps the revision" "8 null" json '.header.revision, .deleted' del a
    # Without this flag etcdctl 3.5 prints a warning, and 3.4 does not know it.
    local range=()
    [[ $(etcdctl del --help) == *--range* ]] && range=(--range)
    expect "del of a range is one revision" "9 2" json '.header.revision, .deleted' del b/1 b/3 "${range[@]}"
    expect "del --prefix" 1 etcdctl del b/ --prefix
    expect "del --from-key" 1 etcdctl del b --from-key
}

transactions() {
    expect "txn creates" "SUCCESS OK OK t 1" txn 'create("t") = "0"' 'put t 1\nput u 2\nget t' 'get t'
    expect "txn is one revision" 1 json '[.kvs[].mod_revision] | unique | length' get t v
    expect "txn fails" "FAILURE t 1" txn 'create("t") = "0"' 'put t 2' 'get t'
    expect "txn compares" "SUCCESS 1" txn 'value("t") = "1"\nversion("u") > "0"\nmod("u") < "1000"' 'del u' 'get u'
    expect "an absent key has no value to differ" "FAILURE t 1" txn 'value("u") != "1"' 'put u 1' 'get t'
    expect "txn refuses a key twice" "*duplicate key given in txn request exit=1" txn 'version("t") > "0"' 'put t 1\nput t 2' 'get t'
}

watches() {
    local from=$(($(revision) + 1))
    etcdctl put w/1 before > /dev/null
    start watch etcdctl watch w/ --prefix --prev-kv --rev "$from"
    wait_for "the watch to replay" prints "PUT w/1 before" words watch.log
    { etcdctl put w/1 after; etcdctl put x other; etcdctl del w/1; } > /dev/null
    wait_for "the watch to follow" grep -q DELETE watch.log
    expect "watch" "PUT w/1 before PUT w/1 before w/1 after DELETE w/1 after w/1" cat watch.log
    stop watch
}

leases() {
    local lease short kept
    lease=$(grant 100)
    expect "put --lease" OK etcdctl put leased 1 --lease "$lease"
    expect "put --ignore-lease" OK etcdctl put leased 2 --ignore-lease
    expect "lease timetolive --keys" "lease $lease granted with TTL(100s), remaining(@(9?|100)s), attached keys(?leased?)" \
        etcdctl lease timetolive "$lease" --keys
    expect "lease keep-alive --once" "lease $lease keepalived with TTL(100)" etcdctl lease keep-alive --once "$lease"
    expect "lease list" "found 1 leases $lease" etcdctl lease list
    expect "lease revoke" "lease $lease revoked" etcdctl lease revoke "$lease"
    expect "its key went with it" "" etcdctl get leased
    expect "timetolive of a revoked lease" "lease $lease already expired" etcdctl lease timetolive "$lease"
    expect "put with a revoked lease" "*requested lease not found exit=1" etcdctl put leased 1 --lease "$lease"

    kept=$(grant 3)
    start keep-alive etcdctl lease keep-alive "$kept"
    short=$(grant 5)
    { etcdctl put lease/kept 1 --lease "$kept"; etcdctl put lease/short 1 --lease "$short"; } > /dev/null
    wait_for "a lease to expire" prints 0 count lease/short
    expect "keep-alive keeps a shorter lease" lease/kept etcdctl get lease/ --prefix --keys-only
    stop keep-alive
    wait_for "the lease to expire without it" prints 0 count lease/
}

compaction() {
    local at
    at=$(revision)
    expect "compaction" "compacted revision $at" etcdctl compaction "$at"
    expect "its revision is still readable" "t 1" etcdctl get t --rev "$at"
    expect "the one before is not" "*required revision has been compacted exit=1" etcdctl get t --rev $((at - 1))
    expect "nor can it be watched" "*required revision has been compacted*exit=5" timeout 20 etcdctl watch t --rev $((at - 1))
}

# contend lock|elect FIRST SECOND: two contenders, of which the second waits until the first is told to stop.
contend() {
    rm -f first.log second.log
    start first etcdctl "$1" "$1" ${2:+"$2"}
    wait_for "the first to $1" grep -q "^$1/" first.log
    start second etcdctl "$1" "$1" ${3:+"$3"}
    wait_for "the second to queue" prints 2 count "$1/"
    expect "$1: the second waits" "" cat second.log
}

hand_over() {
    kill -TERM "${PIDS[first]}"
    join first
    wait_for "the second to $1" grep -q "^$1/" second.log
    kill -TERM "${PIDS[second]}"
    join second
    expect "$1: handed over, and nothing is left" 0 count "$1/"
}

locks_and_elections() {
    expect "lock runs a command" held etcdctl lock lock echo held
    contend lock
    hand_over lock
    contend elect one two
    start observer etcdctl elect --listen elect
    wait_for "the observer to see the first" grep -qx one observer.log
    hand_over elect
    wait_for "the observer to see the second" grep -qx two observer.log
    stop observer
}

members() {
    local follower
    expect "member list" "$(printf 'http://%s\n' "${NODES[@]}" | sort | paste -sd ' ')" json '[.members[].clientURLs[]] | sort[]' member list
    expect "endpoint status" "3 1" json '([.[].Status.header.member_id], [.[].Status.leader]) | unique | length' endpoint status
    expect "endpoint health" "true true true" json '.[].health' endpoint health --cluster
    expect "endpoint hashkv" "3 1" json 'length, ([.[].HashKV.hash | numbers] | unique | length)' endpoint hashkv
    expect "alarm list" "" etcdctl alarm list
    follower=$(etcdctl endpoint status | awk -F ', ' '$5 == "false" { print $2 }' | tail -n 1)
    expect "move-leader" "Leadership transferred from * to $follower" env -u ETCDCTL_ENDPOINTS etcdctl --endpoints "$ENDPOINTS" move-leader "$follower"
    wait_for "the new leader" prints "$follower" leader_id
}

leader_id() { etcdctl endpoint status | awk -F ', ' '$5 == "true" { print $2 }'; }

users() {
    local root=(etcdctl --user root:secret-of-root) alice=(etcdctl --user alice:secret-of-alice)
    expect "user add root" "User root created" etcdctl user add root:secret-of-root
    expect "user add" "User alice created" etcdctl user add alice:secret-of-alice
    expect "user add twice" "*user name already exists exit=1" etcdctl user add alice:secret-of-alice
    expect "role add" "Role app created" etcdctl role add app
    expect "role grant-permission" "Role app updated" etcdctl role grant-permission app readwrite app/ --prefix
    expect "user grant-role" "Role app is granted to user alice" etcdctl user grant-role alice app
    expect "user list" "alice root" etcdctl user list
    expect "user get" "User: alice Roles: app" etcdctl user get alice
    expect "role get" "Role app KV Read: *app/, app0) (prefix app/) KV Write: *app/, app0) (prefix app/)" etcdctl role get app
    expect "auth enable" "*Authentication Enabled" etcdctl auth enable
    expect "no user" "*user name is empty exit=1" etcdctl get app/color
    expect "a wrong password" "*authentication failed, invalid user ID or password exit=*" etcdctl --user alice:wrong get app/color
    expect "a permitted put" OK "${alice[@]}" put app/color green
    expect "a permitted get" "app/color green" "${alice[@]}" get app/ --prefix
    expect "a put elsewhere" "*permission denied exit=1" "${alice[@]}" put billing 1
    expect "a get elsewhere" "*permission denied exit=1" "${alice[@]}" get t
    expect "only root manages users" "*permission denied exit=1" "${alice[@]}" role add more
    expect "root reads everything" "t 1" "${root[@]}" get t
    expect "user revoke-role" "Role app is revoked from user alice" "${root[@]}" user revoke-role alice app
    expect "the role is gone" "*permission denied exit=1" "${alice[@]}" get app/color
    expect "user delete" "User alice deleted" "${root[@]}" user delete alice
    expect "role delete" "Role app deleted" "${root[@]}" role delete app
    expect "auth disable" "Authentication Disabled" "${root[@]}" auth disable
    expect "no user again" "app/color green" etcdctl get app/color
}

failover() {
    start failover etcdctl watch failover --rev "$(revision)"
    contend lock
    kill_leader
    wait_for "a new leader" all_serve
    expect "put without the old leader" OK etcdctl put failover "done"
    wait_for "the watch to go on" grep -qx "done" failover.log
    expect "the lock is still held" 2 count lock/
    expect "and not twice" "" sed -n "\\#^lock/#p" second.log
    hand_over lock
}

keys
transactions
watches
leases
compaction
locks_and_elections
members
users
failover
