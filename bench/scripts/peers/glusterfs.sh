#!/bin/bash
# GlusterFS with one glusterd, a FUSE client and GLUSTER_BRICKS local bricks, each of which holds a replica.
. "$(dirname "$0")/common.sh"
GLUSTER_BRICKS=${GLUSTER_BRICKS:-1}
peer_install() { need glusterfs-server glusterfs-client fuse3 attr; }
g() { in_net timeout 60 gluster --mode=script --glusterd-sock="$STATE/glusterd.socket" "$@" >>"$STATE/cli.log" 2>&1; }
peer_start() {
    local i bricks=() kind=()
    net_up
    mkdir -p "$STATE/work" "$STATE/run" "$STATE/log"
    cat >"$STATE/glusterd.vol" <<CFG
volume management
    type mgmt/glusterd
    option working-directory $STATE/work
    option run-directory $STATE/run
    option glusterd-sockfile $STATE/glusterd.socket
    option transport-type socket
    option transport.address-family inet
    option transport.socket.bind-address $IP
    option transport.socket.keepalive-time 10
    option ping-timeout 0
    option event-threads 1
end-volume
CFG
    spawn glusterd.log glusterd -N -f "$STATE/glusterd.vol" -p "$STATE/glusterd.pid" -l "$STATE/log/glusterd.log" -L WARNING
    for i in $(seq 200); do g pool list && break; sleep 0.1; done
    for i in $(seq "$GLUSTER_BRICKS"); do mkdir -p "$STATE/brick$i"; bricks+=("$IP:$STATE/brick$i"); done
    [ "$GLUSTER_BRICKS" -gt 1 ] && kind=(replica "$GLUSTER_BRICKS")
    g volume create v "${kind[@]}" transport tcp "${bricks[@]}" force || return 1
    g volume start v || return 1
    spawn client.log glusterfs -N --volfile-server=$IP --volfile-id=v --log-file="$STATE/log/client.log" --log-level=WARNING --process-name fuse "$MNT"
}
peer_cleanup() { rm -f /var/log/glusterfs/bricks/*"$(basename "$STATE")"*; }
peer_info() { echo "GlusterFS $(version_of glusterfs-server), $GLUSTER_BRICKS brick(s)$([ "$GLUSTER_BRICKS" -gt 1 ] && echo ", replica $GLUSTER_BRICKS"), volume options at their defaults"; }
main "$@"
