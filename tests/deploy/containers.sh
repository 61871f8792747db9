#!/usr/bin/env bash
# Builds the image with Podman, and then runs the compose file and the chart side by side. `containers.sh compose` and
# `containers.sh chart` run one of them with the last image. It contacts no registry, and keeps its images in target/containers.
#
# It needs 50 GiB of disk, and what `check_machine` names. `.ci/run long` installs the programs.
set -euo pipefail

REPOSITORY=$(realpath "$(dirname "$0")/../..")
STORE=$REPOSITORY/target/containers
IMAGE=$(sed -n 's/^image: //p' "$REPOSITORY/docs/deploy/chart/values.yaml")
export REPOSITORY IMAGE

# Exits with status 3 if this machine cannot run the test.
check_machine() {
    lacks() { echo "this test needs $1" >&2 && exit 3; }

    unshare --net --pid --mount-proc --fork true || lacks root
    [ "$(awk '/^MemTotal:/ { print $2 }' /proc/meminfo)" -gt 16000000 ] || lacks "16 GiB of memory"
    for program in podman podman-compose runc iptables mmdebstrap /usr/lib/podman/{netavark,aardvark-dns} \
        helm kubectl kube-apiserver kube-controller-manager redis-cli etcdctl curl openssl ip; do
        command -v "$program" > /dev/null || lacks "$program"
    done
}

# base_system NAME FLAG..: a minimal Debian from this machine's mirror.
base_system() {
    [ ! -f "$STORE/$1.tar" ] || return 0
    # shellcheck disable=SC2016 # apt-get expands it.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    mmdebstrap --quiet --variant=essential "${@:2}" bookworm "$STORE/part.tar" "$mirror"
    mv "$STORE/part.tar" "$STORE/$1.tar"
}

# In namespaces of its own, containers can have their real names and ports, and no process outlives this one.
if [ $$ != 1 ]; then
    check_machine
    mkdir -p "$STORE/tmp"
    base_system run
    base_system build --include=gcc,libc6-dev,ca-certificates
    (cd "$REPOSITORY" && cargo fetch --locked)
    exec timeout --signal KILL 3h unshare --net --pid --mount-proc --kill-child "$0" "$@"
fi

configure_podman() {
    ip link set lo up
    mount -t tmpfs none /run
    mount -t tmpfs none /dev/shm
    export CONTAINERS_CONF=/run/containers.conf CONTAINERS_STORAGE_CONF=/run/storage.conf no_proxy='*' DISABLE_HC_SYSTEMD=true
    cat > "$CONTAINERS_STORAGE_CONF" << END
storage = {driver = "overlay", graphroot = "$STORE/images", runroot = "/run/containers/storage"}
END
    cat > "$CONTAINERS_CONF" << END
containers = {default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"], http_proxy = false, log_driver = "k8s-file"}
engine = {runtime = "runc", cgroup_manager = "cgroupfs", events_logger = "file"}
network = {network_backend = "netavark", network_config_dir = "/run/networks"}
END
}

remove_containers() {
    podman rm --all --force --time 0 > /dev/null
    podman volume rm --all > /dev/null
}

# The first base image borrows this machine's compiler and its downloaded crates.
build_image() {
    podman image exists base-run || podman import --quiet "$STORE/run.tar" base-run
    podman image exists base-build || podman import --quiet --change 'ENV PATH=/rust/bin:/usr/bin:/bin' \
        --change 'ENV CARGO_NET_OFFLINE=true' "$STORE/build.tar" base-build
    TMPDIR=$STORE/tmp podman build --network none --pull=never --layers=false --file docs/deploy/Dockerfile --tag "$IMAGE" \
        --build-arg BUILD_IMAGE=localhost/base-build --build-arg RUN_IMAGE=localhost/base-run \
        --volume "$(rustc --print sysroot):/rust:ro" --volume "${CARGO_HOME:-$HOME/.cargo}/registry:/root/.cargo/registry:O" .
}

cd "$REPOSITORY"
configure_podman
remove_containers
if [ $# = 0 ]; then
    build_image
    set -- compose chart
fi

HOME=$(mktemp -d)
cd "$HOME"
ln -s "$REPOSITORY/docs" docs
trap 'remove_containers; echo "FAILED; the logs are in $HOME"' EXIT
podman run --rm --network none --entrypoint tar "$IMAGE" -cf - -C /usr bin/raftd bin/raftctl share/doc/raftd | tar -xf -
grep -q '^  tokio v' share/doc/raftd/THIRD-PARTY-NOTICES
PATH=$HOME/bin:$PATH
echo "127.0.0.1 localhost" > hosts
mount --bind hosts /etc/hosts

runs=()
for part in "$@"; do
    bash "$REPOSITORY/tests/deploy/$part.sh" 2>&1 | sed -u "s/^/$part: /" &
    runs+=($!)
done
for run in "${runs[@]}"; do wait "$run"; done

trap - EXIT
remove_containers
rm -rf "$HOME"
echo passed
