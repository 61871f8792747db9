# Sourced by every script here: a cluster on loopback, installs, assertions, and removal of it all on exit.
# The settings (SERVER, LOGIN, RAFTD, XTASK, PROGRAMS, PORTS, KEEP) are described in README.md.
# shellcheck shell=bash
set -euo pipefail

HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
SERVER=${SERVER:-raftd}
RAFTD=$(realpath -m "${RAFTD:-$HERE/../../../target/debug/raftd}")
XTASK=$(realpath -m "${XTASK:-$HERE/../../../target/debug/xtask}")
PROGRAMS=$(realpath -m "${PROGRAMS:-$HERE/../../../target/etcd-programs}")
LOGIN=${LOGIN:-}
export SERVER LOGIN RAFTD XTASK PROGRAMS no_proxy=127.0.0.1${no_proxy:+,$no_proxy}

WORK=$(mktemp -d)
FAILURES=0
declare -A PIDS=()
cd "$WORK"
trap finish EXIT
trap 'exit 130' INT TERM

finish() {
    local status=$? name
    if ((status == 0 && FAILURES > 0)); then status=1; fi
    if ((status != 0 && status != 77)); then tail -v -n 8 "$WORK"/*.log 2> /dev/null | cut -c 1-300 >&2 || true; fi
    for name in "${!PIDS[@]}"; do stop "$name"; done
    if declare -F clean_up > /dev/null; then clean_up; fi
    if [[ -n ${KEEP:-} ]]; then echo "kept $WORK" >&2; else rm -rf "$WORK"; fi
    exit "$status"
}

# Assertions

skip() { echo "SKIPPED: $*"; exit 77; }
fail() { echo "FAILED: $*" >&2; exit 1; }

# expect WHAT EXPECTED COMMAND..: compares what the command prints with a glob pattern, its lines joined by spaces.
# A difference fails the script at its end, so that one run shows them all.
expect() {
    local what=$1 expected=$2 actual
    shift 2
    actual=$("$@" 2>&1) || actual+=" exit=$?"
    actual=$(grep . <<< "$actual" | paste -sd ' ') || true
    # shellcheck disable=SC2053
    if [[ $actual == $expected ]]; then
        echo "ok: $what"
    else
        printf 'FAILED: %s\n  command:  %s\n  expected: %s\n  actual:   %s\n' "$what" "$*" "$expected" "$actual" >&2
        FAILURES=$((FAILURES + 1))
    fi
}

# wait_for WHAT COMMAND..: repeats the command until it succeeds, for at most $PATIENCE seconds.
wait_for() {
    local what=$1 deadline=$((SECONDS + ${PATIENCE:-30}))
    shift
    until "$@" &> "$WORK/attempt"; do
        ((SECONDS < deadline)) || fail "waited in vain for $what; last output of $*: $(cat "$WORK/attempt")"
        sleep 0.1
    done
}

# prints TEXT COMMAND..: whether the command prints exactly this.
prints() {
    local actual
    actual=$("${@:2}") || return
    echo "$actual"
    [[ $actual == "$1" ]]
}

# Processes

# start NAME COMMAND..: in the background and in a process group of its own, with its output in NAME.log.
start() {
    setsid "${@:2}" &>> "$WORK/$1.log" &
    PIDS[$1]=$!
}

is_running() { kill -0 "${PIDS[$1]}" 2> /dev/null; }
has_ended() { ! is_running "$1"; }

# join NAME: waits for its end, and fails if it failed.
join() {
    wait_for "the end of $1" has_ended "$1"
    wait "${PIDS[$1]}" || fail "$1 ended with status $?"
    unset "PIDS[$1]"
}

stop() {
    { kill -KILL -- "-${PIDS[$1]}"; wait "${PIDS[$1]}"; } 2> /dev/null || true
    unset "PIDS[$1]"
}

# free_ports N: prints them on one line. By default they are below the range that outgoing connections take theirs from.
free_ports() {
    local used port ports=() first last
    IFS=- read -r first last <<< "${PORTS:-10000-31999}"
    used=$(cat /proc/net/tcp /proc/net/tcp6 2> /dev/null) || true
    while ((${#ports[@]} < $1)); do
        port=$((first + SRANDOM % (last - first + 1)))
        [[ $used == *$(printf ':%04X ' "$port")* || " ${ports[*]} " == *" $port "* ]] || ports+=("$port")
    done
    echo "${ports[@]}"
}

# Installs. Each has a folder in $PROGRAMS, named after its pinned versions, whose programs go first on the PATH.

need() {
    local program
    for program; do command -v "$program" > /dev/null || skip "$program is not installed"; done
}

# install_once NAME COMMAND..: runs the command with the folder in $INSTALLED, unless it has succeeded before.
install_once() {
    INSTALLED=$PROGRAMS/$(tr -cs 'a-zA-Z0-9.\n' - <<< "$1")
    PATH=$INSTALLED/bin:$PATH
    [[ -e $INSTALLED/.complete ]] && return
    rm -rf "$INSTALLED"
    mkdir -p "$PROGRAMS"
    "${@:2}" &> "$WORK/install" || skip "cannot install $1: $(tail -n 3 "$WORK/install" | paste -sd ' ')"
    touch "$INSTALLED/.complete"
    # Bash remembers where it has found the installer, such as python3, and would not run the installed program of that name.
    hash -r
}

conda_create() { micromamba create --quiet --yes --prefix "$INSTALLED" --override-channels --channel conda-forge "$@"; }
pip_install() { "$INSTALLED/bin/python3" -m pip install --quiet --disable-pip-version-check "$@"; }
venv_create() { python3 -m venv "$INSTALLED" && pip_install "$@"; }
npm_create() { npm install --prefix "$INSTALLED" --no-audit --no-fund --no-update-notifier --ignore-scripts "$@"; }

from_conda() { install_once "$*" conda_create "$@"; }
from_pypi() { install_once "$*" venv_create "$@"; }
from_npm() { install_once "npm $*" npm_create "$@"; }

# need_etcd PROGRAM: etcd or etcdctl from the PATH, so that any version can be tried; otherwise conda-forge's.
need_etcd() { command -v "$1" > /dev/null || from_conda etcd=3.4.16; }

# The cluster. NODES holds HOST:PORT of each running node by its name; ENDPOINTS is all of them, with commas.

declare -A NODES=()
# Further flags of each node, by its name.
declare -A FLAGS=()

# post NODE PATH JSON: a request to the JSON API.
post() { curl --silent --show-error --fail-with-body --max-time 10 --header "Authorization: ${TOKEN:-}" --data "$3" "http://${NODES[$1]}/v3/$2"; }

# start_cluster SIZE: returns when each node serves linearizable reads.
start_cluster() {
    local size=$1 ports i
    need curl jq setsid
    [[ -x $XTASK ]] || fail "no $XTASK: run cargo build, or set XTASK"
    case $SERVER in
        raftd) PROGRAM=$RAFTD; [[ -x $RAFTD ]] || fail "no $RAFTD: run cargo build, or set RAFTD" ;;
        etcd) PROGRAM=etcd && need_etcd etcd ;;
        redis) PROGRAM=redis-server size=1 FLAGS[node1]="--appendonly yes --appendfsync always" && need_redis ;;
        *) fail "SERVER is $SERVER, not raftd, etcd or redis" ;;
    esac
    read -ra ports < <(free_ports $((2 * size)))
    for ((i = 1; i <= size; i++)); do
        NODES[node$i]=127.0.0.1:${ports[i - 1]}
        MEMBERS[i]=${NODES[node$i]}
        if [[ $SERVER == etcd ]]; then MEMBERS[i]+=/127.0.0.1:${ports[size + i - 1]}; fi
    done
    for i in "${!NODES[@]}"; do start_node "$i"; done
    # shellcheck disable=SC2034
    ENDPOINTS=$(commas "${NODES[@]}")
    wait_for "the cluster to serve" all_serve
}

# Turns users on, if LOGIN is set. That is the name and the password of a user who may use all keys, and is not root.
require_login() {
    [[ -n $LOGIN ]] || return 0
    local name
    for name in root "$LOGIN"; do
        wait_for "the user $name" post node1 auth/user/add "{\"name\": \"$name\", \"password\": \"$name\"}"
        # raftd has the role root from the beginning.
        post node1 auth/role/add "{\"name\": \"$name\"}" &> /dev/null || [[ $name == root ]]
        post node1 auth/user/grant "{\"user\": \"$name\", \"role\": \"$name\"}" > /dev/null
    done
    post node1 auth/role/grant "{\"name\": \"$LOGIN\", \"perm\": {\"permType\": 2, \"key\": \"AA==\", \"range_end\": \"AA==\"}}" > /dev/null
    post node1 auth/enable '{}' > /dev/null
    expect "a request without a login is refused" "*user name is empty*" post node1 kv/range '{"key": "AA=="}'
    TOKEN=$(post node1 auth/authenticate '{"name": "root", "password": "root"}' | jq -r .token)
}

# shellcheck disable=SC2086 # The flags are several words.
start_node() { start "$1" "$XTASK" node "$SERVER" "$PROGRAM" "${1#node}" "${MEMBERS[@]}" -- ${FLAGS[$1]:-}; }

commas() { local IFS=,; echo "$*"; }

all_serve() {
    local node
    for node in "${!NODES[@]}"; do post "$node" kv/range '{"key": "AA=="}' || return; done
}

# Prints the name of the node that says it leads.
leader() {
    local node
    for node in "${!NODES[@]}"; do
        if post "$node" maintenance/status '{}' | jq -e '.leader and .leader == .header.member_id' > /dev/null; then
            echo "$node"
            return
        fi
    done
    return 1
}

# Kills it with SIGKILL, and does not wait for the next.
kill_leader() {
    local node
    wait_for "a leader" leader
    node=$(tail -n 1 "$WORK/attempt")
    stop "$node"
    unset "NODES[$node]"
    echo "killed the leader, $node"
}

# These ask a running node, so that a script can see what a program has stored without a second client.

any_node() { local names=("${!NODES[@]}"); echo "${names[0]}"; }

# put KEY VALUE
put() { post "$(any_node)" kv/put "$(jq -n '{key: ($ARGS.positional[0] | @base64), value: ($ARGS.positional[1] | @base64)}' --args "$@")" > /dev/null; }

# delete KEY
delete() { post "$(any_node)" kv/deleterange "$(jq -n --arg key "$1" '{key: ($key | @base64)}')" > /dev/null; }

# range PREFIX [FIELDS]: the response for all keys with a prefix that ends in an ASCII character.
range() {
    post "$(any_node)" kv/range "$(jq -n --arg key "$1" \
        "{key: (\$key | @base64), range_end: (\$key | explode | .[-1] += 1 | implode | @base64), ${2:-}}")"
}

# count PREFIX
count() { range "$1" 'count_only: true' | jq -r '.count // 0'; }

revision() { post "$(any_node)" kv/range '{"key": "AA=="}' | jq -r .header.revision; }
