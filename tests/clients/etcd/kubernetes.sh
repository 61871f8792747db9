#!/usr/bin/env bash
# A Kubernetes control plane moves from etcd to raftd and back, as docs/operate/kubernetes.md describes it.
#
# Both servers get the flags and certificates of kubeadm. There is no kubelet, so pods are created but never run.
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$0")/common.sh"

RAFTCTL=${RAFTCTL:-$(dirname "$RAFTD")/raftctl}
SECRETS=${SECRETS:-300}
export PATIENCE=180
need curl jq setsid etcd etcdctl etcdutl
[[ -x $RAFTD && -x $RAFTCTL ]] || fail "no $RAFTD or $RAFTCTL: run cargo build, or set RAFTD"
from_conda kubernetes-server=1.34 kubernetes-client=1.34

# Members 1 to 3 are those of the control plane. Number 4 has the ports that raftd uses while it imports.
read -ra PORTS < <(free_ports 13)
client_url() { echo "https://127.0.0.1:${PORTS[$1]}"; }
peer_url() { echo "https://127.0.0.1:${PORTS[$1 + 4]}"; }
metrics_url() { echo "http://127.0.0.1:${PORTS[$1 + 8]}"; }
API=https://127.0.0.1:${PORTS[0]}
PKI=$WORK/pki
export ETCDCTL_CACERT=$PKI/etcd/ca.crt ETCDCTL_CERT=$PKI/etcd/healthcheck-client.crt ETCDCTL_KEY=$PKI/etcd/healthcheck-client.key
export ETCDCTL_COMMAND_TIMEOUT=120s KUBECONFIG=$WORK/kubeconfig KUBECACHEDIR=$WORK/cache

ctl() { etcdctl --endpoints "$(client_url "$1")" "${@:2}"; }

# start_member NUMBER PROGRAM [FLAG..]: with the flags that kubeadm writes for etcd 3.5. Later flags override them.
start_member() {
    start "cp$1" "$2" --name="cp$1" --data-dir="$WORK/cp$1" --snapshot-count=10000 \
        --listen-client-urls="$(client_url "$1")" --advertise-client-urls="$(client_url "$1")" \
        --listen-peer-urls="$(peer_url "$1")" --initial-advertise-peer-urls="$(peer_url "$1")" \
        --listen-metrics-urls="$(metrics_url "$1")" --initial-cluster="cp$1=$(peer_url "$1")" \
        --cert-file="$PKI/etcd/server.crt" --key-file="$PKI/etcd/server.key" --trusted-ca-file="$PKI/etcd/ca.crt" \
        --peer-cert-file="$PKI/etcd/peer.crt" --peer-key-file="$PKI/etcd/peer.key" --peer-trusted-ca-file="$PKI/etcd/ca.crt" \
        --client-cert-auth=true --peer-client-cert-auth=true \
        --experimental-initial-corrupt-check=true --experimental-watch-progress-notify-interval=5s "${@:3}"
}

# end NAME: with SIGTERM, as the kubelet does.
end() {
    kill "${PIDS[$1]}"
    wait_for "the end of $1" has_ended "$1"
    stop "$1"
}

is_ready() { curl --silent --fail --max-time 5 "$(metrics_url "$1")/readyz"; }

configure() {
    kubeadm init phase certs all --cert-dir "$PKI" --kubernetes-version v1.34.0 \
        --apiserver-advertise-address 192.0.2.1 --apiserver-cert-extra-sans 127.0.0.1 &> kubeadm.log
    TOKEN=$SRANDOM$SRANDOM$SRANDOM
    echo "$TOKEN,admin,admin,system:masters" > tokens.csv
    {
        kubectl config set-cluster local --server "$API" --certificate-authority "$PKI/ca.crt"
        kubectl config set-credentials admin --token "$TOKEN"
        kubectl config set-context local --cluster local --user admin
        kubectl config use-context local
    } > /dev/null
    mkdir bin
    ln -s "$RAFTD" bin/etcd
}

start_api_server() {
    start apiserver kube-apiserver --bind-address=127.0.0.1 --secure-port="${PORTS[0]}" --advertise-address=192.0.2.1 \
        --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/12 --token-auth-file=tokens.csv \
        --tls-cert-file="$PKI/apiserver.crt" --tls-private-key-file="$PKI/apiserver.key" --service-account-issuer=local \
        --service-account-key-file="$PKI/sa.pub" --service-account-signing-key-file="$PKI/sa.key" \
        --etcd-servers="$(client_url 1),$(client_url 2),$(client_url 3)" --etcd-cafile="$PKI/etcd/ca.crt" \
        --etcd-certfile="$PKI/apiserver-etcd-client.crt" --etcd-keyfile="$PKI/apiserver-etcd-client.key"
    wait_for "the API server" kubectl get --raw /readyz
}

# Its lease outlasts a restart of the API server. With the default of ten seconds it would exit then, whatever the database.
start_controllers() {
    start controllers kube-controller-manager --kubeconfig="$KUBECONFIG" --secure-port=0 \
        --leader-elect-renew-deadline=5m --leader-elect-lease-duration=6m
}

pods() { kubectl get pods --no-headers 2> /dev/null | wc -l; }

# scale COUNT: the controllers must notice, and create the pods.
scale() {
    wait_for "the deployment to be scaled" kubectl scale deployment web --replicas "$1"
    wait_for "$1 pods" prints "$1" pods
    echo "ok: the controllers have made $1 pods"
}

fill() {
    local number data
    kubectl create deployment web --image none.invalid/web > /dev/null
    scale 3
    data=$(head -c 1000000 /dev/urandom | base64 -w 0)
    for ((number = 0; number < SECRETS; number++)); do
        printf '{"metadata": {"name": "secret-%d"}, "data": {"blob": "%s"}}' "$number" "$data" |
            curl --silent --show-error --fail --output /dev/null --cacert "$PKI/ca.crt" --header "Authorization: Bearer $TOKEN" \
                --header 'Content-Type: application/json' --data-binary @- "$API/api/v1/namespaces/default/secrets"
    done
}

# A digest of the objects, with their resource versions and all data.
objects() {
    local kind
    for kind in deployments replicasets pods events secrets; do kubectl get "$kind" --chunk-size 50 --output json; done |
        jq --compact-output '.items[]' | sha256sum
}

move_to_raftd() {
    start_member 1 bin/etcd --data-dir=new --listen-client-urls="$(client_url 4)" --advertise-client-urls="$(client_url 4)" \
        --listen-peer-urls="$(peer_url 4)" --listen-metrics-urls="$(metrics_url 4)"
    wait_for "raftd" is_ready 4
    start import "$RAFTCTL" --endpoints "127.0.0.1:${PORTS[4]}" --timeout 60s \
        --cacert "$ETCDCTL_CACERT" --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY" \
        import etcd "$(client_url 1)" --etcd-cacert "$ETCDCTL_CACERT" --etcd-cert "$ETCDCTL_CERT" --etcd-key "$ETCDCTL_KEY"
    wait_for "the copy" grep -q following import.log
    scale 5
    BEFORE=$(objects)
    SECONDS=0
    stop apiserver
    kill "${PIDS[import]}"
    join import
    end cp1
    end old
    mv cp1 old
    mv new cp1
    start_member 1 bin/etcd
    wait_for "raftd" is_ready 1
    start_api_server
    echo "the API was down for $SECONDS s; the import: $(tail -n 1 import.log)"
}

# join_member NUMBER: as `kubeadm join` does it.
join_member() {
    local added cluster
    added=$(ctl 1 member add "cp$1" --learner --peer-urls "$(peer_url "$1")")
    cluster=$(sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"$/\1/p' <<< "$added")
    start_member "$1" bin/etcd --initial-cluster="$cluster" --initial-cluster-state=existing
    wait_for "the promotion of cp$1" ctl "$(($1 - 1))" member promote "$(awk '/^Member/ { print $2 }' <<< "$added")"
}

names() { ctl 1 member list --write-out json | jq -r '[.members[] | select(.isLearner | not) | .name] | sort | join(" ")'; }

leading_member() {
    local number
    for number in 1 2 3; do
        curl --silent "$(metrics_url "$number")/metrics" | grep -x 'etcd_server_is_leader 1' > /dev/null && echo "$number" && return
    done
    return 1
}

# move_back MEMBER: from a snapshot of that one.
move_back() {
    local member
    BEFORE=$(objects)
    stop apiserver
    ctl "$1" snapshot save back.db &> snapshot.log
    for member in cp1 cp2 cp3; do [[ -z ${PIDS[$member]:-} ]] || stop "$member"; done
    mv cp1 raftd
    etcdutl snapshot restore back.db --name cp1 --data-dir cp1 --initial-cluster "cp1=$(peer_url 1)" \
        --initial-advertise-peer-urls "$(peer_url 1)" &>> snapshot.log
    start_member 1 etcd
    start_api_server
}

configure
start_member 1 etcd
PIDS[old]=${PIDS[cp1]}
start_api_server
start_controllers
fill
move_to_raftd
expect "raftd serves the same objects" "$BEFORE" objects
scale 8

join_member 2
join_member 3
# A member can be promoted once it has the log, and writes its name once it has applied that.
wait_for "the members' names" prints "cp1 cp2 cp3" names
echo "ok: the members have their names"
wait_for "a leader" leading_member
LEADER=$(tail -n 1 attempt)
stop "cp$LEADER"
scale 11

move_back $((LEADER % 3 + 1))
expect "etcd serves the same objects" "$BEFORE" objects
scale 13
expect "the controller manager was never restarted" "" is_running controllers
