#!/usr/bin/env bash
# Requests a second of etcd and of raftd, with etcd's own Go client as Debian ships it: three alternating rounds of
# each load, 256 in flight on four connections to the leader. Set RAFTD to a release build.
SELF=$(realpath "$0")
# shellcheck source=tests/etcd/common.sh
source "$(dirname "$SELF")/common.sh"

SOURCES=/usr/share/gocode

build() {
    mkdir -p "$INSTALLED/src/speed" || return
    cat > "$INSTALLED/src/speed/main.go" << 'GO'
package main

import ("context"; "fmt"; "os"; "strings"; "sync/atomic"; "syscall"; "time"; "go.etcd.io/etcd/clientv3")

func check(err error) { if err != nil { panic(err) } }

func cpu() int64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return usage.Utime.Nano() + usage.Stime.Nano()
}

func main() {
	load, ctx, value := os.Args[2], context.Background(), strings.Repeat("v", 128)
	var done atomic.Int64
	for connection := 0; connection < 4; connection++ {
		client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:2]})
		check(err)
		for number := 0; number < 64; number++ {
			key := fmt.Sprintf("%08d%08d", connection, number)
			_, err := client.Put(ctx, key, value)
			check(err)
			go func() {
				for ; ; done.Add(1) {
					switch load {
					case "put": _, err = client.Put(ctx, key, value)
					case "range": _, err = client.Get(ctx, key)
					case "txn": _, err = client.Txn(ctx).If(clientv3.Compare(clientv3.Version(key), ">", 0)).Then(clientv3.OpPut(key, value)).Commit()
					}
					check(err)
				}
			}()
		}
	}
	time.Sleep(time.Second)
	before, spent := done.Load(), cpu()
	time.Sleep(3 * time.Second)
	count := done.Load() - before
	fmt.Println(count/3, (cpu()-spent)/count/1000)
}
GO
    GO111MODULE=off GOPATH=$INSTALLED:$SOURCES GOCACHE=$PROGRAMS/go-cache go build -o "$INSTALLED/bin/speed" speed
}

need go etcd
[[ -d $SOURCES/src/go.etcd.io/etcd ]] || skip "golang-etcd-server-dev is not installed"
install_once "speed $(declare -f build | cksum)" build

if (($# == 1)); then
    start_cluster 3
    wait_for "a leader" leader
    speed "${NODES[$(leader)]}" "$1"
    exit
fi

median() { sort -n "$1" | sed -n 2p; }

for load in put range txn; do
    for server in etcd raftd etcd raftd etcd raftd; do SERVER=$server "$SELF" "$load" >> "$load.$server"; done
    # The ceiling is the ratio of a server that takes no time, and leaves all cores to the client.
    echo "$load $(median "$load.etcd") $(median "$load.raftd") $(nproc)" | awk '{
        printf "%s\tetcd %d/s\traftd %d/s\tratio %.1f\tclient %d µs, ceiling %.1f\n", $1, $2, $4, $4 / $2, $5, $6 * 1e6 / $5 / $2
    }'
done
