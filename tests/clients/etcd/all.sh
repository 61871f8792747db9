#!/usr/bin/env bash
# Runs the scripts named, or all of them, and prints a table. The output of a script is shown only if it fails.
set -uo pipefail
(($# > 0)) || set -- etcdctl python npm tooz traefik seaweedfs juicefs patroni kubernetes go-client-tests

declare -A total=([passed]=0 [failed]=0 [skipped]=0)
for name; do
    SECONDS=0
    note=
    output=$("${FOLDER:-$(dirname "$0")}/$name.sh" 2>&1)
    case $? in
        0) result=passed ;;
        77) result=skipped note=${output##*SKIPPED: } ;;
        *) result=failed; echo "$output" >&2 ;;
    esac
    total[$result]=$((total[$result] + 1))
    printf '%-16s %-8s %4d s  %s\n' "$name" "$result" "$SECONDS" "$note"
done
echo "${total[passed]} passed, ${total[failed]} failed, ${total[skipped]} skipped against ${SERVER:-raftd}"
((total[failed] == 0))
