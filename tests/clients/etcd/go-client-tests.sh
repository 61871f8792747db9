#!/usr/bin/env bash
# etcd's own Go tests, as Debian ships them, against our server.
#
#   go-client-tests.sh [REGEX]         runs the tests of go-client-tests.txt, which all pass against etcd
#   go-client-tests.sh --all [REGEX]   runs the others too; only those of the list can fail the script
#   SERVER=etcd go-client-tests.sh --record   writes that list
#
# These tests start etcd members in their own process, and reach each through a proxy with which they cut connections.
# In our copy every such proxy leads to one server outside, a new one for each cluster that a test starts. Stopping
# a member therefore only disconnects its clients; tests that need more, or options of their own, are not on the list.
SELF=$(realpath "$0")
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$SELF")/common.sh"

if [[ ${1:-} == --serve ]]; then
    start_cluster 1
    echo "$ENDPOINTS"
    read -r || true # The test closes our input when it is done, or dead.
    exit
fi

LIST=$HERE/go-client-tests.txt
RESULTS=$PROGRAMS/go-client-tests-$SERVER
SOURCES=/usr/share/gocode
declare -A PACKAGES=([client]=clientv3/integration [concurrency]=clientv3/concurrency [server]=integration)
# Never run: those that make the server dial fixed ports; those of TLS, which the proxy would only pass through; and one
# that passes by chance, as it expects an election among the unused members to extend a lease.
LEFT_OUT='/Test(MemberAdd|MemberAddForLearner|MemberUpdate|MemberPromote|MaxLearnerInCluster|.*TLS.*|V3LeasePrmote)$'

build() {
    local copy=$INSTALLED/src/go.etcd.io/etcd name
    mkdir -p "${copy%/*}" "$INSTALLED/bin" && cp -rL "$SOURCES/src/go.etcd.io/etcd" "$copy" && cd "$copy" || return
    # The other files test the v2 API and the server's insides.
    find integration -name '*_test.go' ! -name 'v3*' ! -name main_test.go ! -name logger_test.go ! -name util_test.go -delete
    sed -i 's/net.Dial("unix", b.outaddr)/net.Dial("tcp", outsideAddress)/' integration/bridge.go
    sed -i -e '/^func NewClusterV3(/a startOutside()' -e '/^func (c \*ClusterV3) Terminate(/a defer stopOutside()' integration/cluster.go
    grep -q outsideAddress integration/bridge.go && [[ $(grep -c 'Outside()' integration/cluster.go) == 2 ]] || return
    cat > integration/outside.go << 'GO'
package integration

import ("fmt"; "os"; "os/exec")

var outsideAddress string
var stopOutside func()

func startOutside() {
	server := exec.Command(os.Getenv("OUTSIDE"), "--serve")
	server.Stderr = os.Stderr
	input, _ := server.StdinPipe()
	output, _ := server.StdoutPipe()
	if err := server.Start(); err != nil { panic(err) }
	if _, err := fmt.Fscanln(output, &outsideAddress); err != nil { panic(err) }
	stopOutside = func() { input.Close(); server.Wait() }
}
GO
    for name in "${!PACKAGES[@]}"; do
        GO111MODULE=off GOPATH=$INSTALLED:$SOURCES GOCACHE=$PROGRAMS/go-cache \
            go test -c -vet=off -o "$INSTALLED/bin/$name.test" "go.etcd.io/etcd/${PACKAGES[$name]}" || return
    done
    cd "$WORK" || return
}

all_tests() {
    local name
    for name in "${!PACKAGES[@]}"; do
        sed -En "s#^func (Test\w+)\(t \*testing.T\).*#$name/\1#p" "$INSTALLED/src/go.etcd.io/etcd/${PACKAGES[$name]}"/*_test.go
    done | grep -Ev "$LEFT_OUT" | sort
}

# run_test PACKAGE/TEST: prints a line with the result. Its members make sockets in the current folder.
run_test() {
    local log=$RESULTS/${1/\//.}.log result=FAIL folder
    folder=$(mktemp -d)
    SECONDS=0
    if (cd "$folder" && TMPDIR=$folder "${1%/*}.test" -test.run "^${1#*/}\$" -test.v -test.timeout "${TIMEOUT:-90}s") &> "$log"; then
        if grep -q "^--- PASS: ${1#*/} " "$log"; then result=pass; else result=skip; fi
    fi
    echo "$result $1 ${SECONDS}s"
}

[[ -d $SOURCES/src/go.etcd.io/etcd ]] || skip "needs Debian's golang-go and golang-etcd-server-dev 3.4"
need go
if [[ $SERVER == etcd ]]; then need_etcd etcd; fi
install_once "go tests $(declare -f build | cksum)" build
start_cluster 1 # A server that does not start is one failure, not hundreds.
stop node1
rm node1.log

mode=listed
if [[ ${1:-} == --all || ${1:-} == --record ]]; then mode=${1#--}; shift; fi
[[ $mode != record || ($SERVER == etcd && $# == 0) ]] || fail "--record needs SERVER=etcd, and takes no filter"
if [[ $mode == listed ]]; then cat "$LIST"; else all_tests; fi | grep -E -- "${1:-}" > chosen || fail "no test matches ${1:-}"

mkdir -p "$RESULTS"
export -f run_test
export RESULTS OUTSIDE=$SELF TMPDIR=$WORK
# shellcheck disable=SC2016
xargs -a chosen -P "${JOBS:-8}" -n 1 bash -c 'run_test "$1"' - | tee results
awk '$1 == "pass" { print $2 }' results | sort > passed
if [[ $mode == record ]]; then cp passed "$LIST"; fi

grep -Fxf chosen "$LIST" > expected || true
# A test skips itself if it has lost a race of its own.
awk '$1 != "FAIL" { print $2 }' results > excused
if [[ $SERVER == raftd ]]; then cut -d ' ' -f 1 "$HERE/go-client-tests.differences.txt" >> excused; fi
grep -Fxvf excused expected > missing || true
echo "$(wc -l < passed) of $(wc -l < chosen) passed; $(wc -l < expected) of them pass against etcd. Output of each: $RESULTS"
[[ ! -s missing ]] || fail "these pass against etcd, but not here:"$'\n'"$(< missing)"
