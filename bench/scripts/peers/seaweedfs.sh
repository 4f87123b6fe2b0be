#!/bin/bash
# SeaweedFS with its master, volume server and filer in one process, and a mount.
# WEED names its program. If the program is missing, this script installs it from conda-forge.
. "$(dirname "$0")/common.sh"
WEED=${WEED:-$(command -v weed || echo "$BENCH_DIR/weed/bin/weed")}
peer_install() {
    need fuse3
    [ -x "$WEED" ] || micromamba create -q -y -p "$BENCH_DIR/weed" -c conda-forge seaweedfs >/dev/null || die "no weed"
}
peer_start() {
    local i
    net_up
    mkdir "$STATE/data" "$STATE/cache"
    cd "$STATE" || return 1
    spawn server.log "$WEED" server -dir="$STATE/data" -ip=127.0.0.1 -ip.bind=127.0.0.1 -filer -volume.max=0 -master.volumeSizeLimitMB=4096
    for i in $(seq 600); do in_net curl -sf -o /dev/null http://127.0.0.1:8888/ && break; sleep 0.1; done
    spawn mount.log "$WEED" mount -filer=127.0.0.1:8888 -dir="$MNT" -cacheDir="$STATE/cache" -umask=000
}
peer_info() { echo "SeaweedFS $("$WEED" version | head -1), default settings, one copy; it syncs nothing to its disk by default"; }
main "$@"
