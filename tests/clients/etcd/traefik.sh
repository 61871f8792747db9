#!/usr/bin/env bash
# Traefik reads its routers from the store, and follows their changes through a watch, also when the leader is killed.
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$0")/common.sh"

from_conda traefik=3.7.1
start_cluster 3
require_login
read -r web < <(free_ports 1)
ROUTER=traefik/http/routers/shop

# The router leads to Traefik's own ping, so that no other server is needed.
status_of() { curl --silent --max-time 5 --output /dev/null --write-out '%{http_code}' "http://127.0.0.1:$web$1"; }

put $ROUTER/service ping@internal
put $ROUTER/rule 'Path("/first")'
put traefik/http/routers/other/service ping@internal
put traefik/http/routers/other/rule 'Path("/other")'
start traefik traefik --global.checkNewVersion=false --global.sendAnonymousUsage=false --log.level=INFO --ping.manualRouting=true \
    --entryPoints.web.address="127.0.0.1:$web" --providers.etcd.endpoints="$ENDPOINTS" --providers.providersThrottleDuration=100ms \
    ${LOGIN:+"--providers.etcd.username=$LOGIN" "--providers.etcd.password=$LOGIN"}
wait_for "the router" prints 200 status_of /first
expect "the router appears, with its rule only" 404 status_of /second

put $ROUTER/rule 'Path("/second")'
wait_for "the changed rule" prints 200 status_of /second
expect "the rule is replaced" 404 status_of /first

kill_leader
wait_for "a new leader" all_serve
put $ROUTER/rule 'Path("/third")'
wait_for "a change without the old leader" prints 200 status_of /third
expect "the rule is replaced without the old leader" 404 status_of /second

delete $ROUTER/rule
delete $ROUTER/service
wait_for "the router to go" prints 404 status_of /third
expect "the other router stays" 200 status_of /other
