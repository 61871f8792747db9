#!/bin/sh
# Stands in for cargo, and announces the programs of the tests. A local cluster must ask for nothing but its two packages and itself.
case "$*" in
"build -p raftd -p raftctl -p xtask --"*) printf '{"executable":"%s"}\n' "$RAFTD" "$RAFTCTL" ;;
*) echo "unexpected: cargo $*" >&2; exit 1 ;;
esac
