#!/usr/bin/env bash
# Builds the examples of raft-node in a project outside the workspace, which depends on the last commit through its git URL, and runs
# them. It compiles their dependencies, so it takes a minute or two.
set -euo pipefail

repository=$(realpath "$(dirname "$0")/../..")
crate=$repository/crates/raft-node
folder=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -rf "$folder"' EXIT
cd "$folder"
export CARGO_TARGET_DIR=$folder/build TMPDIR=$folder

mkdir src
cp -r "$crate/examples" src/bin
awk '/^```/ { fences++; next } fences == 1' "$crate/README.md" > src/bin/readme.rs
cat > Cargo.toml << END
[package]
name = "outside"
edition = "2024"

[dependencies]
raft-node = { git = "file://$repository" }
$(grep -E '^(axum|postcard|redb|tempfile) = ' "$repository/Cargo.toml")
bytes = { version = "1", features = ["serde"] }
serde = { version = "1", features = ["derive"] }
tokio = { version = "1", features = ["macros", "net", "rt"] }
END
cargo build --quiet

build/debug/readme
build/debug/counter
build/debug/nondeterminism | grep "not deterministic"
build/debug/redb_http &
curl --silent --fail --retry 20 --retry-all-errors --retry-delay 1 -X PUT -d green 127.0.0.1:8101/color
[ "$(curl --silent --fail 127.0.0.1:8103/color)" = green ]
echo "all examples work"
