# Sourced by every script here: a cluster that speaks Redis, and the trial that the four queues share. Processes, installs and
# assertions are those of the scripts for etcd. The settings are described in README.md.
# shellcheck shell=bash
SCRIPTS=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
PROGRAMS=${PROGRAMS:-$SCRIPTS/../../../target/redis-programs}
# shellcheck source=tests/clients/etcd/common.sh
source "$SCRIPTS/../etcd/common.sh"
RAFTCTL=${RAFTCTL:-${RAFTD%/*}/raftctl}
export PYTHONPATH=$SCRIPTS/programs PYTHONDONTWRITEBYTECODE=1 PYTHONUNBUFFERED=1

# need_redis: the one on the PATH, so that any version can be tried; otherwise conda-forge's.
need_redis() { command -v redis-server > /dev/null || from_conda redis-server=7.4.7; }

# Unpacks the libraries, which are plain Ruby.
debian_create() (
    mkdir -p "$INSTALLED" && cd "$INSTALLED" && apt-get download "$@" || exit
    for package in ./*.deb; do dpkg-deb -x "$package" . || exit; done
)

# need_sidekiq: the one on the PATH, so that any version can be tried; otherwise Debian's.
need_sidekiq() {
    local gems
    need ruby
    if command -v sidekiq > /dev/null; then return; fi
    need apt-get
    install_once "sidekiq 6.4.1" debian_create ruby-sidekiq=6.4.1+dfsg-1 ruby-redis ruby-connection-pool ruby-rack
    gems=$INSTALLED/usr/share/rubygems-integration/all/gems
    RUBYLIB=$(printf %s: "$gems"/*/lib)$INSTALLED/usr/lib/ruby/vendor_ruby
    export RUBYLIB PATH=$gems/sidekiq-6.4.1/bin:$PATH
}

# javascript PROGRAM: copies it to the working folder, where its imports find what from_npm has installed.
javascript() { cp "$SCRIPTS/programs/$1" . && ln -sfn "$INSTALLED/node_modules" node_modules; }

# supervise NAME COMMAND..: starts it again whenever it ends, as systemd would.
supervise() { start "$1" bash -c 'while true; do "$@"; done' supervisor "${@:2}"; }

# ask HOST:PORT WORD..: prints the first line of the reply to a command of ASCII words. It starts no process.
ask() {
    local socket request="*$(($# - 1))"$'\r\n' word reply=
    for word in "${@:2}"; do request+="\$${#word}"$'\r\n'"$word"$'\r\n'; done
    exec {socket}<> "/dev/tcp/${1%:*}/${1##*:}" || return
    printf %s "$request" >&"$socket" && read -r -t 10 -u "$socket" reply
    exec {socket}>&-
    echo "${reply%$'\r'}"
    [[ $reply == [+:\$*]* ]]
}

# The cluster. ADDRESS is the one node that clients talk to, and the leader at first. With SERVER=redis there is one node.

start_nodes() {
    start_cluster 3
    find_leader
    ADDRESS=${NODES[$LEADER]}
    export REDIS_URL=redis://$ADDRESS
}

all_serve() {
    local address
    for address in "${NODES[@]}"; do ask "$address" DBSIZE || return; done
}

# Sets LEADER to the name of a node.
find_leader() {
    LEADER=node1
    [[ $SERVER == raftd ]] || return 0
    wait_for "a leader" leader
    LEADER=$(tail -n 1 "$WORK/attempt")
}

# Kills it with SIGKILL, starts it again, and returns when every node answers.
restart_leader() {
    find_leader
    stop "$LEADER"
    start_node "$LEADER"
    wait_for "the cluster to serve again" all_serve
}

# The trial of a queue. Its producer enqueues numbered jobs until the file `stop` exists, and appends the number of each that the
# library has acknowledged to `acknowledged`. Each job appends its number to `run`.

# read_kills ARGUMENT..: sets KILLS.
read_kills() {
    KILLS=3
    if (($# == 2)) && [[ $1 == --kills && $2 =~ ^(0|[1-9][0-9]*)$ ]]; then KILLS=$2; elif (($# > 0)); then fail "usage: $0 [--kills N]"; fi
}

lines() { wc -l < "$1"; }
has_more() { (($(lines acknowledged) >= $1 && $(lines run) >= $2)); }
lost() { comm -23 <(sort -u acknowledged) <(sort -u run); }
none_is_lost() { [[ -z $(lost) ]]; }

wait_for_jobs() { PATIENCE=${PATIENCE:-60} wait_for "ten more jobs" has_more $(($(lines acknowledged) + 10)) $(($(lines run) + 10)); }

# enqueue_under_kills PRODUCER..: each kill comes while jobs are flowing again.
enqueue_under_kills() {
    local kill
    OWN_KILLS=0
    touch acknowledged run
    start producer "$@"
    for ((kill = 0; kill < KILLS; kill++)); do
        wait_for_jobs
        restart_leader
        if [[ ${NODES[$LEADER]} == "$ADDRESS" ]]; then OWN_KILLS=$((OWN_KILLS + 1)); fi
    done
    wait_for_jobs
    touch stop
    join producer
}

# drain SECONDS: waits until every acknowledged job has run, or none has for so long.
drain() {
    local count=-1 deadline=0
    until none_is_lost; do
        if (($(lines run) > count)); then count=$(lines run) deadline=$((SECONDS + $1)); fi
        ((SECONDS < deadline)) || return 0
        sleep 0.2
    done
}

# report_jobs NAME: a job may run although the reply to its enqueue was lost.
report_jobs() {
    echo "$1: $KILLS kills, $OWN_KILLS of the clients' own node; $(lines acknowledged) acknowledged, $(sort -u run | wc -l) run," \
        "$(sort run | uniq -d | wc -l) run twice, $(lost | wc -l) lost"
    none_is_lost || fail "jobs were lost: $(lost | head -n 20 | paste -sd ' ')"
}

# The trial of programs that never reconnect. They use node 1, which no fault hits, and count their jobs in the same files.

transfer_to() { wait_for "node $1 to lead" "$RAFTCTL" --endpoints "$ENDPOINTS" leader transfer "$1"; }

# work_through_changes NAME PROGRAM..: runs it with the arguments `work` and `produce`. Neither may end, and each job must run once.
work_through_changes() {
    start_cluster 3
    export REDIS_URL=redis://${NODES[node1]}
    transfer_to 2
    touch acknowledged run
    start worker "${@:2}" work
    start producer "${@:2}" produce
    wait_for_jobs

    transfer_to 3
    wait_for_jobs
    echo "ok: a transfer"

    kill -STOP "${PIDS[node3]}"
    wait_for_jobs
    kill -CONT "${PIDS[node3]}"
    echo "ok: a pause"

    transfer_to 2
    stop node2
    wait_for_jobs
    echo "ok: a kill"

    touch stop
    join producer
    drain 5
    is_running worker || fail "the worker of $1 has ended"
    expect "each of the $(lines acknowledged) jobs of $1 has run once" "" diff <(sort acknowledged) <(sort run)
}
