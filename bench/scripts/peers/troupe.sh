#!/bin/bash
# Troupe. TROUPE names its launcher, and defaults to that of this checkout.
# With TROUPE_OSDS=0, "troupe up" runs everything in one process. With TROUPE_OSDS=N, one process has the roles dir and
# mrc, N processes are OSDs, and one is the mount. TROUPE_MKVOL holds the options of the volume.
. "$(dirname "$0")/common.sh"
TROUPE=${TROUPE:-$PEERS_DIR/../../../bin/troupe} TROUPE_OSDS=${TROUPE_OSDS:-0} TROUPE_MKVOL=${TROUPE_MKVOL:-}
export XDG_CONFIG_HOME=$STATE/home XDG_DATA_HOME=$STATE/home
# Builds and trains another checkout, so that both builds are measured with their startup caches.
peer_install() {
    local root jar
    need fuse3
    [ -x "$TROUPE" ] || die "there is no launcher at $TROUPE"
    root=$(dirname "$(realpath "$TROUPE")")/..
    TROUPE_BUILD='' TROUPE_CACHE=no "$TROUPE" --version >/dev/null || die "$TROUPE does not run"
    [ "${TROUPE_CACHE:-}" != no ] && [ -f "$root/pom.xml" ] || return 0
    flock "$root/bin/train" true # waits for a training in the background
    jar=$(ls -t "$root"/node/target/troupe-node-*-all.jar | head -1)
    [ -n "$(find "$root/node/target" -name '*.aot' -newer "$jar")" ] && return
    echo "$NAME: creating the startup caches of $TROUPE (a few minutes)" >&2
    "$root/bin/train" >&2 || die "bin/train failed; set TROUPE_CACHE=no to measure without startup caches"
}
running() { for _ in $(seq 900); do grep -qs 'is running' "$STATE/$1" && return; sleep 0.1; done; return 1; }
peer_start() {
    local i host=127.0.0.1 key=()
    net_up
    [ -z "${TWO_HOSTS:-}" ] || host=$IP
    local node=$host:2551
    export TROUPE_BUILD=no
    mkdir "$XDG_CONFIG_HOME"
    if [ "$TROUPE_OSDS" = 0 ]; then
        spawn up.log "$TROUPE" up --data "$STATE/data" --mount "$MNT"
    else
        spawn head.log "$TROUPE" node --roles dir,mrc --data "$STATE/head" --host $host --port 2551
        running head.log || return 1
        for i in $(seq "$TROUPE_OSDS"); do
            spawn "osd$i.log" "$TROUPE" node --roles osd --data "$STATE/osd$i" --host $host --port $((2551 + i)) --seed $node
        done
        for i in $(seq "$TROUPE_OSDS"); do running "osd$i.log" || return 1; done
        # shellcheck disable=SC2086
        in_net timeout 120 "$TROUPE" mkvol bench $TROUPE_MKVOL --node $node >"$STATE/mkvol.log" 2>&1 || return 1
        if [ -n "${TWO_HOSTS:-}" ]; then
            (cd "$STATE" && in_net timeout 120 "$TROUPE" client create far --node $node) >"$STATE/key.log" 2>&1 || return 1
            key=(--key "$STATE/far.pem")
        fi
        spawn_client mount.log "$TROUPE" mount bench "$MNT" --node $node "${key[@]}"
    fi
    for i in $(seq 900); do mountpoint -q "$MNT" && return; sleep 0.1; done
    return 1
}
peer_info() { echo "Troupe $(git -C "$(dirname "$TROUPE")" rev-parse --short HEAD 2>/dev/null), default settings, $TROUPE_OSDS OSD processes, mkvol $TROUPE_MKVOL"; }
main "$@"
