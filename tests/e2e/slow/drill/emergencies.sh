# One accident after the other. The cures come from the manual, whose addresses 10.X.0.N become 127.X.1.N.
# shellcheck shell=bash
set -euo pipefail
exec 2>&1
. tests/e2e/slow/drill/servers.sh
trap '[ $? = 0 ] || tail -n 12 "$SITE"/*/home/*.log' EXIT
export RAFTCTL_TIMEOUT=60s

# commands PAGE HEADING [BLOCKS]: the section's blocks of commands, or those whose numbers match a pattern.
commands() {
    awk -v wanted="## $2" -v blocks="${3-.}" '
        /^## / { section = $0; block = 0 }
        /^ *```/ { inside = /```sh$/ && section == wanted && ++block ~ blocks; next }
        inside' "$SITE/operate/$1.md" | sed -E 's/\b10\.([01])\.0\./127.\1.1./g' | grep .
}

play() {
    local script
    # A step that fails should print its error before the test's own limit.
    script=$(commands "$@" | sed 's/--timeout 10m/--timeout 1m/')
    eval "$script"
}

# prints PATTERN COMMAND..
prints() {
    local output
    output=$("${@:2}") || return
    grep -- "$1" <<< "$output" || { echo "$1 is not in: $output"; return 1; }
}

# shellcheck disable=SC2029 # The caller writes the remote command.
server() { ssh "root@127.0.1.$1" "$2"; }
archive() { server 4 "set -a; . /etc/raftd/archive.env; raftd archive $1"; }
field() { raftctl --output json status | grep -o "\"$1\":[^,}]*" | sed -n '1s/.*://p'; }
is_untroubled() { [[ $(raftctl status) != *@(cause|unreachable)* ]]; }

# check VOTERS: they have the same data, accept writes, and still require TLS and a user.
check() {
    eventually prints "^voters $1; learners none" raftctl member list
    prints '^green$' raftctl get color
    raftctl incr checks
    prints 'equal$' raftctl hash
    prints '"enabled":true' raftctl --output json auth status
    eventually is_untroubled

    [[ $(env -u RAFTCTL_CACERT -u RAFTCTL_CERT -u RAFTCTL_KEY raftctl status 2>&1) = *"TLS is required"* ]]
    rm -rf "$SITE"/*/lib/raftd.old
}

deploy() {
    for n in 1 2 3 4; do new_server "127.0.1.$n"; done
    play deploy "Start the cluster"
    play backups "Every night"
    play archive "Run it as a service" 1
    eventually archive verify
    raftctl set color green
    eventually prints color archive log
}

lose_the_password() {
    echo "a new password" > password
    server 2 "export RAFTCTL_NEW_PASSWORD='$(< password)'; $(commands logins "A lost root password")"
    prints green raftctl --user root --password-file password get color
}

lose_a_disk() {
    server 3 "systemctl stop raftd; rm -r /var/lib/raftd; systemctl start raftd"
    eval "$(grep -o 'raftctl member add 3=10.0.0.3:7001 --wait' "$SITE/operate/members.md" | sed 's/10.0.0./127.0.1./')"
    prints green server 3 ". /etc/raftd/raftctl.env; raftctl --timeout 60s get color"
    check "1, 2, 3"
}

lose_all_servers() {
    for n in 1 2 3; do
        server $n "systemctl stop raftd"
        new_server "127.0.1.$n"
    done
    eval "$(commands deploy "Start the cluster" | sed -n '/^for/,/^done/ { s/ --now//; p; }')"

    play archive "Run it as a service" 2
    mv latest.raftd monday.raftd
    play backups Restore '[23]'
    check "1, 2, 3"

    server 4 "systemctl restart raftd-archive && systemctl start raftd-backup"
    eventually archive "verify --cluster-id $(field cluster)"
}

restore_the_same_backup_again() {
    local revision cluster
    raftctl set color red
    revision=$(field revision)
    cluster=$(field cluster)

    play backups Restore
    test "$(field revision)" -gt "$revision"
    test "$(field cluster)" != "$cluster"
    check "1, 2, 3"
}

restore_without_a_configuration_file() {
    local restore="raftd restore --from - --id 1 --cluster 1=127.0.1.4:7001 --data-dir"
    server 4 "$restore /var/lib/raftd-backup/new/data" < monday.raftd
    test -z "$(server 4 "find /var/lib/raftd-backup ! -user raftd")"
    prints "chown -R" server 4 "$restore /var/lib/other" < monday.raftd
}

lose_two_disks() {
    for n in 2 3; do server $n "systemctl stop raftd; rm -r /var/lib/raftd"; done
    for n in 2 3; do server $n "systemctl start raftd"; done
    eventually prints "waiting does not help" raftctl status
    prints "gone for good.*raftd recover" server 1 ". /etc/raftd/raftctl.env; raftctl status"

    play recover Recover > report
    prints "COULD BE LOST" cat report
    check "1, 2, 3"
}

move_a_node() {
    mv "$SITE"/127.0.1.{3,5}
    play members "Move a node"
    prints green raftctl --endpoints 127.0.1.5:7001 get color
    check "1, 2, 3"
}

remove_a_node_and_renew() {
    play members "Remove a node"
    server 2 "systemctl stop raftd"
    rm -r "$SITE/127.0.1.2"

    eval "$(raftd init ~/prod --renew | grep ssh)"
    cmp ~/prod/3/peer.pem "$SITE/127.0.1.5/etc/raftd/peer.pem"
    server 5 "systemctl restart raftd"
    check "1, 3"
}

lose_the_site() {
    raftd init ~/prod --add-node 127.1.1.1
    new_server 127.1.1.1
    eval "$(commands deploy "Start the cluster" | sed -n '/^for/,/^done/ { s/1 2 3/4/; s/127.0.1..n/127.1.1.1/; p; }; /admin.env/p')"
    raftctl member add 4=127.1.1.1:7001
    prints green raftctl --endpoints 127.1.1.1:7001 get color

    for n in 1 5; do server $n "systemctl stop raftd"; done
    eventually prints "0 of 2 voters respond" raftctl status
    play sites "The loss of a site"
    check "4, 5"
}

for step in deploy lose_the_password lose_a_disk lose_all_servers restore_the_same_backup_again \
    restore_without_a_configuration_file lose_two_disks move_a_node remove_a_node_and_renew lose_the_site; do
    echo "--- $step, after $SECONDS s"
    $step
done
echo passed
