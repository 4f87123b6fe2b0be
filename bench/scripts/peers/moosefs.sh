#!/bin/bash
# MooseFS with a master, MOOSE_CS chunk servers and a mount. MOOSE_GOAL is the number of replicas of each chunk.
# MOOSE_SYNC=1 selects the durable settings that peer_info describes. The daemons run at nice 0, like Troupe, instead of -19.
. "$(dirname "$0")/common.sh"
MOOSE_CS=${MOOSE_CS:-1} MOOSE_GOAL=${MOOSE_GOAL:-1} MOOSE_SYNC=${MOOSE_SYNC:-0}
peer_install() { need moosefs-master moosefs-chunkserver moosefs-client moosefs-cli fuse3; }
peer_start() {
    local i n mode=0
    [ "$MOOSE_SYNC" = 1 ] && mode=2
    net_up
    mkdir "$STATE/master"
    cp /var/lib/mfs/metadata.mfs.empty "$STATE/master/metadata.mfs"
    echo '* / rw,alldirs,admin,maproot=0:0' >"$STATE/exports.cfg"
    cat >"$STATE/master.cfg" <<CFG
WORKING_USER = root
WORKING_GROUP = root
NICE_LEVEL = 0
DATA_PATH = $STATE/master
EXPORTS_FILENAME = $STATE/exports.cfg
TOPOLOGY_FILENAME = $STATE/topology.cfg
CHANGELOG_SAVE_MODE = $mode
MATOML_LISTEN_HOST = $IP
MATOCS_LISTEN_HOST = $IP
MATOCL_LISTEN_HOST = $IP
REPLICATIONS_DELAY_INIT = 5
CFG
    : >"$STATE/topology.cfg"
    spawn master.log mfsmaster -c "$STATE/master.cfg" -f start
    for i in $(seq "$MOOSE_CS"); do
        mkdir -p "$STATE/cs$i/data" "$STATE/cs$i/var"
        echo "$STATE/cs$i/data" >"$STATE/cs$i/hdd.cfg"
        cat >"$STATE/cs$i.cfg" <<CFG
WORKING_USER = root
WORKING_GROUP = root
NICE_LEVEL = 0
DATA_PATH = $STATE/cs$i/var
HDD_CONF_FILENAME = $STATE/cs$i/hdd.cfg
HDD_LEAVE_SPACE_DEFAULT = 1GiB
HDD_FSYNC_BEFORE_CLOSE = $MOOSE_SYNC
MASTER_HOST = $IP
MASTER_RECONNECTION_DELAY = 1
CSSERV_LISTEN_HOST = $IP
CSSERV_LISTEN_PORT = $((9430 + i))
CFG
        spawn cs$i.log mfschunkserver -c "$STATE/cs$i.cfg" -f start
    done
    # The mount needs all chunk servers to have registered.
    for i in $(seq 200); do
        n=$(in_net timeout 5 mfscli -H $IP -p -SCS 2>/dev/null | grep -c ":943[0-9]\|943[1-9]")
        [ "$n" -ge "$MOOSE_CS" ] && break
        sleep 0.1
    done
    spawn_client mount.log mfsmount -f -H $IP -o mfsnice=0 "$MNT"
    for i in $(seq 100); do mountpoint -q "$MNT" && break; sleep 0.05; done
    in_client_net timeout 10 mfssetgoal -r "$MOOSE_GOAL" "$MNT" >/dev/null || return 1
    in_client_net timeout 10 mfssettrashtime -r 0 "$MNT" >/dev/null || return 1
}
peer_info() {
    echo "MooseFS $(version_of moosefs-master), $MOOSE_CS chunk server(s), goal $MOOSE_GOAL, trash time 0, nice 0," \
        "CHANGELOG_SAVE_MODE=$([ "$MOOSE_SYNC" = 1 ] && echo '2 (fsync of the metadata log at each write)' || echo '0 (default: metadata log written in the background, no fsync)')," \
        "HDD_FSYNC_BEFORE_CLOSE=$MOOSE_SYNC ($([ "$MOOSE_SYNC" = 1 ] && echo 'chunk files are synced when the chunk server closes them, according to its manual' || echo 'default: no fsync by the chunk servers, according to their manual'))"
}
main "$@"
