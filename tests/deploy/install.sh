#!/usr/bin/env bash
# Starts a local cluster in a fresh clone of the last commit, and installs that commit from its git URL. Each must set and get a
# key. It compiles everything, so it takes minutes. The installation from the package is among the slow tests.
set -euo pipefail

repository=$(realpath "$(dirname "$0")/../..")
folder=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -rf "$folder"' EXIT
cd "$folder"
export CARGO_TARGET_DIR=$folder/build

# check RAFTCTL ADDRESS
check() {
    "$1" --endpoints "$2" set color green
    [ "$("$1" --endpoints "$2" get color)" = green ]
}

git clone --quiet "$repository" clone
(
    cd clone
    # As in a shell of macOS.
    ulimit -Sn 256
    time cargo xtask cluster up --detach | tee started
    trap 'cargo xtask cluster down' EXIT
    check "$CARGO_TARGET_DIR/debug/raftctl" "$(awk '/^  node 1 / { print $3 }' started)"
)

cargo install --locked --git "file://$repository" --root . --debug raftd raftctl
rm -rf build clone

mkfifo output
bin/raftd --dev --listen 127.0.0.1:0 > output &
read -r ready < output
check bin/raftctl "${ready##*=}"
echo passed
