# A workstation and its servers on one machine. Each server has its own /etc, /var/lib and home in $SITE, with real owners and modes.
# The functions stand in for ssh, apt and systemd, and follow the package's own units.
# shellcheck shell=bash
[ $$ = 1 ] || { echo "this script needs namespaces of its own; run it through mod.rs" >&2; exit 1; }

ip link set lo up
umask 022
mount -t tmpfs -o mode=755 site "$SITE"
mkdir "$SITE"/{bin,workstation}
cp -r xtask/package docs/operate "$SITE"
for program in raftd raftctl; do install "$PROGRAMS/$program" "$SITE/bin"; done
export HOME=$SITE/workstation PATH=$SITE/bin:$PATH
cd "$HOME" || exit

# eventually COMMAND..: repeats it until it succeeds.
eventually() {
    local deadline=$((SECONDS + 90))
    until "$@"; do
        ((SECONDS < deadline)) || return 1
        sleep 0.1
    done
}

new_server() {
    rm -rf "${SITE:?}/$1"
    mkdir -p "$SITE/$1"/{etc,lib,home}
    printf '%s\n' root:x:0:0::/:/bin/sh raftd:x:7001:7001::/:/bin/false > "$SITE/$1/etc/passwd"
    printf '%s\n' root:x:0: raftd:x:7001: > "$SITE/$1/etc/group"
}

ssh() (
    unset "${!RAFTCTL_@}"
    export HOME=$SITE/${1#root@}/home
    cd "$HOME" || exit
    unshare --mount bash -ec "mount --bind ../lib /var/lib; mount --bind ../etc /etc; $2"
)

scp() {
    local word files=()
    for word; do
        if [[ $word =~ ^root@(.*):(.*) ]]; then word=$SITE/${BASH_REMATCH[1]}/home/${BASH_REMATCH[2]}; fi
        files+=("$word")
    done
    cp "${files[@]}"
}

# The test in installation.rs builds and installs the real package. Here, the programs are already on the path.
cargo() { mkdir -p target/package && touch target/package/raftd_0.deb; }
sudo() { [ "$1" = apt-get ]; }
apt-get() { install -D -m 644 -t /etc/raftd "$SITE"/package/{raftd.toml,*.env}; }

# setting UNIT NAME: its values, without systemd's escapes.
setting() { sed -n "s/^$2=//p" "$SITE/package/systemd/$1.service" | sed 's/%%/%/g; s/\$\$/$/g'; }
has_ended() { ! { [ -e "$1.pid" ] && [ -e "/proc/$(< "$1.pid")" ]; }; }
has_started() { grep -q ^ready "$1.out" || has_ended "$1"; }

# Unlike systemd, it does not repair the owner of an existing state directory, so a file of root stops the service.
start_unit() (
    has_ended "$1" || return 0
    user=$(setting "$1" User)
    state=/var/lib/$(setting "$1" StateDirectory)
    [ -d "$state" ] || install -d -o "$user" -g "$user" -m 700 "$state"

    set -a
    # shellcheck source=/dev/null
    for file in $(setting "$1" EnvironmentFile); do . "$file"; done
    as_user=(setpriv --reuid "$user" --regid "$user" --clear-groups sh -ec)
    [ "$(setting "$1" Type)" != oneshot ] || exec "${as_user[@]}" "$(setting "$1" ExecStart)"

    : > "$1.out"
    "${as_user[@]}" "exec $(setting "$1" ExecStart)" < /dev/null >> "$1.out" 2>> "$1.log" &
    echo $! > "$1.pid"
    [ "$(setting "$1" Type)" != notify ] || { eventually has_started "$1" && grep ^ready "$1.out"; }
)

stop_unit() {
    has_ended "$1" || kill "$(< "$1.pid")"
    eventually has_ended "$1" && rm -f "$1.pid"
}

systemctl() {
    local unit=${*: -1}
    case "$*" in
    "enable --now "*.timer | "enable $unit") ;;
    "enable --now $unit" | "start $unit") start_unit "$unit" ;;
    "stop $unit") stop_unit "$unit" ;;
    "restart $unit") stop_unit "$unit" && start_unit "$unit" ;;
    *) echo "no stand-in for systemctl $*" >&2; return 1 ;;
    esac
}
export -f eventually apt-get setting has_ended has_started start_unit stop_unit systemctl
