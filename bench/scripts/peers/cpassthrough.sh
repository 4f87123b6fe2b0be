#!/bin/bash
# A minimal FUSE pass-through to a local directory (passthrough.c). It shows the cost of FUSE alone.
. "$(dirname "$0")/common.sh"
BIN=$BENCH_DIR/passthrough
peer_install() {
    need gcc fuse3 libfuse3-dev pkg-config
    [ "$BIN" -nt "$PEERS_DIR/passthrough.c" ] && return
    mkdir -p "$BENCH_DIR"
    gcc -O2 -Wall -o "$BIN" "$PEERS_DIR/passthrough.c" $(pkg-config --cflags --libs fuse3) || die "build failed"
}
peer_start() {
    mkdir "$STATE/data"
    export PASSTHROUGH_SOURCE=$STATE/data
    spawn client.log "$BIN" -f -o allow_other,default_permissions,fsname=cpassthrough "$MNT"
}
peer_info() { echo "C pass-through, libfuse $(version_of libfuse3-dev), high-level API, no write-back cache, attribute and entry cache 1 s; one copy; fsync is passed to the local file system"; }
main "$@"
