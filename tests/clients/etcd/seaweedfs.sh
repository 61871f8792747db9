#!/usr/bin/env bash
# SeaweedFS's filer keeps its folders in the store: upload, list in pages, move, delete, and find it all after a restart.
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$0")/common.sh"

from_conda seaweedfs=4.18
start_cluster 3
require_login
read -r master master_grpc volume volume_grpc filer filer_grpc < <(free_ports 6)
FILER=http://127.0.0.1:$filer

# With the running nodes only: the filer does not start unless the first of its servers answers.
start_filer() {
    cat > filer.toml << TOML
[etcd]
enabled = true
servers = "$(commas "${NODES[@]}")"
username = "$LOGIN"
password = "$LOGIN"
key_prefix = "seaweedfs."
timeout = "10s"
TOML
    start filer weed -logtostderr filer -ip 127.0.0.1 -port "$filer" -port.grpc "$filer_grpc" -localSocket "$WORK/filer.sock" \
        -master "127.0.0.1:$master.$master_grpc" -defaultStoreDir weed
    PATIENCE=90 wait_for "the filer" http "$FILER/"
}
http() { curl --silent --show-error --fail --max-time 20 "$@"; }
upload() { http --form "file=@-;filename=file" "$FILER/$1" <<< "$2" > /dev/null; }
list() { http --header 'Accept: application/json' "$FILER/$1" | jq -r '.Entries[]?.FullPath'; }

mkdir weed
start server weed -logtostderr server -ip 127.0.0.1 -dir weed -master.telemetry=false -master.peers none -master.volumeSizeLimitMB 16 \
    -master.port "$master" -master.port.grpc "$master_grpc" -volume.port "$volume" -volume.port.grpc "$volume_grpc" -volume.max 20
start_filer
wait_for "the first upload" upload docs/a "text of a"
for name in b c d sub/e; do upload "docs/$name" "text of $name"; done

expect "the entries are in the store" 6 count seaweedfs./docs
expect "download" "text of b" http "$FILER/docs/b"
expect "list" "/docs/a /docs/b /docs/c /docs/d /docs/sub" list docs/
expect "list a page" "/docs/c /docs/d" list "docs/?lastFileName=b&limit=2"
expect "move" "" http --request POST "$FILER/docs/z?mv.from=/docs/a"
expect "delete a file" "" http --request DELETE "$FILER/docs/c"
expect "delete a folder" "" http --request DELETE "$FILER/docs/sub?recursive=true"
expect "a deleted file is gone" "*404*" http "$FILER/docs/sub/e"

kill_leader
wait_for "a new leader" all_serve
expect "upload without the old leader" "" upload docs/y "text of y"
stop filer
start_filer
expect "list after a restart" "/docs/b /docs/d /docs/y /docs/z" list docs/
expect "download after a restart" "text of a" http "$FILER/docs/z"
