#!/bin/sh
# Comes before shrink.sh. Kubernetes restarts the last pod first, even while another one is unready, and ignores the disruption budget.
set -eu
if [ "${FORMER_REPLICAS-}" = "$REPLICAS" ]; then
    healthy=0 unhealthy=
    for endpoint in $(echo "$RAFTCTL_ENDPOINTS" | tr , ' '); do
        if raftctl --endpoints "$endpoint" health; then
            healthy=$((healthy + 1)) last=healthy
        else
            unhealthy="$unhealthy $endpoint" last=unhealthy
        fi
    done

    # With fewer healthy nodes there is no majority to lose, and the upgrade may be the repair.
    if [ -n "$unhealthy" ] && [ "$last" = healthy ] && [ "$healthy" = $((REPLICAS / 2 + 1)) ]; then
        echo "restarting a pod now would leave no majority; first repair$unhealthy, or accept an outage with jobs.checkMajority=false" >&2
        exit 1
    fi
fi
