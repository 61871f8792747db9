#!/usr/bin/env bash
# Plays docs/operate/containers.md against a real API server and controllers, with kubelet.py in place of a container engine.
# It needs helm, kubectl, kube-apiserver, kube-controller-manager, redis-cli, etcdctl, openssl and ip, and `cargo build`.
set -euo pipefail

# In namespaces of its own, pods can have their real names and ports, and no process outlives this one.
if [ $$ != 1 ]; then
    exec timeout --signal KILL 900 unshare --map-root-user --net --pid --mount-proc --kill-child "$0"
fi

REPOSITORY=$(realpath "$(dirname "$0")/../..")
PATH=${PROGRAMS:-$REPOSITORY/target/debug}:$PATH
HOME=$(mktemp -d)
export HOME KUBECONFIG=$HOME/kubeconfig RAFTCTL_TIMEOUT=60s no_proxy='*'
cd "$HOME"
ln -s "$REPOSITORY/docs" docs
trap 'echo "FAILED; the logs are in $HOME"' EXIT

wait_for() { until "$@" &> /dev/null; do sleep 0.2; done; }
expect() { [ "$2" = "$3" ] || { echo "$1: expected $2, found $3"; exit 1; }; }
redis() { redis-cli -h raftd-client --tls --cacert "$RAFTCTL_CACERT" --cert "$RAFTCTL_CERT" --key "$RAFTCTL_KEY" "$@"; }
etcd() { etcdctl --endpoints raftd-client:7001 --cacert "$RAFTCTL_CACERT" --cert "$RAFTCTL_CERT" --key "$RAFTCTL_KEY" "$@"; }
uid_of() { kubectl get "$1" --output 'jsonpath={.metadata.uid}'; }
archive_volume() { echo "volumes/$(uid_of pvc/raftd-archive)"; }
archived_flush() { raftd archive log --archive "$(archive_volume)/raftd" --deletions | grep op=flushall; }
has_voters() { raftctl member list | grep -x "voters $(seq -s ', ' "$1"); learners none"; }

# play N [EDIT]: runs the Nth block of the page, after that edit of sed.
play() {
    awk -v wanted="$1" '/^```/ { inside = /sh/ && ++seen == wanted; next } inside' docs/operate/containers.md |
        sed "${2-}" | bash -exo pipefail
}

start_network() {
    ip link set lo up
    ip address add 10.1.0.1/24 dev lo
    echo "127.0.0.1 localhost" > hosts
    echo "10.1.0.1 raftd-client raftd-client.default.svc" >> hosts
    for id in 1 2 3 4 5; do echo "10.1.0.$id raftd-$id.raftd.default.svc"; done >> hosts
    mount --bind hosts /etc/hosts
}

start_control_plane() {
    raftd --dev --data-dir control-data --listen 127.0.0.1:2379 &> store.log &
    raftd init control --nodes 127.0.0.1 > /dev/null
    openssl genrsa -out accounts.pem 2048
    echo 'test,admin,1,system:masters' > tokens.csv
    kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --advertise-address=192.0.2.1 \
        --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/16 --token-auth-file=tokens.csv \
        --tls-cert-file=control/1/server.pem --tls-private-key-file=control/1/server-key.pem --service-account-issuer=local \
        --service-account-key-file=accounts.pem --service-account-signing-key-file=accounts.pem &> apiserver.log &
    kubectl config set-cluster test --server=https://127.0.0.1:6443 --certificate-authority=control/1/ca.pem
    kubectl config set-credentials test --token=test
    kubectl config set-context test --cluster=test --user=test
    kubectl config use-context test
    wait_for kubectl get --raw /readyz

    kube-controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 \
        --controllers=statefulset,deployment,replicaset,job,disruption,garbagecollector,pvc-protection,serviceaccount &> controllers.log &
    kubectl proxy --port=8001 &> proxy.log &
    wait_for kubectl --server=http://127.0.0.1:8001 get serviceaccount default
    kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
    python3 "$REPOSITORY/tests/deploy/kubelet.py" &
}

# check_cluster N: it has N members, all are voters, and each has the data.
check_cluster() {
    has_voters "$1"
    for id in $(seq "$1"); do
        expect "node $id" green "$(raftctl --endpoints "raftd-$id.raftd.default.svc:7001" get color)"
    done
    expect etcd green "$(etcd get color --print-value-only)"
    expect Redis waiting "$(redis GET job)"
    redis -p 26379 SENTINEL get-master-addr-by-name mymaster | paste -sd: | grep -x '10.1.0..:6379'
    raftctl --output json auth status | grep '"enabled":true'
}

start_network
start_control_plane
kubectl apply --dry-run=server --validate=strict -f docs/deploy/kubernetes.yaml
helm template raftd docs/deploy/chart --set archive.enabled=true,archive.url=s3://b,archive.keySecret=k,archive.environmentSecret=e |
    kubectl apply --dry-run=server --validate=strict -f -

play 1
# shellcheck source=/dev/null
. keys/admin/env
raftctl set color green
redis SET job waiting
check_cluster 3

first_pod=$(uid_of pod/raftd-1)
play 2
check_cluster 5
raftctl leader transfer 5
play 3
check_cluster 3
expect "the first pod" "$first_pod" "$(uid_of pod/raftd-1)"

lost_volume=$(uid_of pvc/data-raftd-2)
play 4
wait_for kubectl wait pod/raftd-2 --for condition=ready
wait_for has_voters 3
[ "$(uid_of pvc/data-raftd-2)" != "$lost_volume" ]
check_cluster 3

helm upgrade raftd docs/deploy/chart --reuse-values --set settings.audit-log=true --wait
[ "$(uid_of pod/raftd-1)" != "$first_pod" ]
check_cluster 3

raftctl backup "$(archive_volume)/night.raftd"
redis FLUSHALL
wait_for archived_flush
index=$(archived_flush | sed -E 's/^index=([0-9]+).*/\1/')
play 5 "s/446/$((index - 1))/"
check_cluster 3

redis FLUSHALL
play 5 's/restore.extract={.*}/restore.claim=raftd-archive,restore.file=night.raftd/'
check_cluster 3

helm uninstall raftd --cascade foreground --wait
trap - EXIT
rm -rf "$HOME"
echo passed
