# The shared part of the peer scripts. Each script starts and stops one system for compare.py, and takes a subcommand:
#
#   install | start MOUNTPOINT | stop | pids | info
#
# A script defines peer_start, and may define peer_install, peer_info and peer_cleanup. It keeps all state in $STATE, which
# "stop" removes.
set -u
PEERS_DIR=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
NAME=${NAME:-$(basename "$0" .sh)}
STATE=${BENCH_DIR:?must name a scratch directory}/peer-$NAME
die() { echo "$NAME: $*" >&2; exit 1; }

# need PACKAGE...: installs the Debian packages that are missing, without starting their services.
need() {
    local miss=() p
    command -v dpkg >/dev/null || return 0
    for p; do dpkg -s "$p" 2>/dev/null | grep -q '^Status: .* installed' || miss+=("$p"); done
    [ ${#miss[@]} = 0 ] && return
    echo "$NAME: installing ${miss[*]}" >&2
    apt-get update -qq || true
    RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "${miss[@]}" >/dev/null ||
        die "cannot install ${miss[*]}"
}
version_of() { dpkg-query -W -f='${Version}' "$1" 2>/dev/null; }

# Each system has a private network namespace, so no packet leaves the machine and fixed ports are always free.
# $IP is outside 127/8, which MooseFS and GlusterFS refuse.
IP=10.99.0.1
net_up() {
    local i
    setsid unshare --net sleep infinity </dev/null >/dev/null 2>&1 &
    echo $! >"$STATE/net"
    echo $! >>"$STATE/pids"
    for i in $(seq 100); do
        [ "$(readlink /proc/$!/ns/net)" != "$(readlink /proc/self/ns/net)" ] && break
        sleep 0.02
    done
    in_net ip link set lo up || return 1
    if [ -n "${TWO_HOSTS:-}" ]; then second_host; else in_net ip addr add $IP/32 dev lo; fi
}
# With TWO_HOSTS=1, the mount has a second namespace, which a veth pair with an MTU of 1500 connects to the servers.
CLIENT_IP=10.99.0.2
second_host() {
    local i p
    setsid unshare --net sleep infinity </dev/null >/dev/null 2>&1 &
    p=$!
    echo $p >"$STATE/client-net"
    echo $p >>"$STATE/pids"
    for i in $(seq 100); do
        [ "$(readlink /proc/$p/ns/net)" != "$(readlink /proc/self/ns/net)" ] && break
        sleep 0.02
    done
    in_net ip link add eth0 type veth peer name eth0 netns $p &&
        in_net ip addr add $IP/24 dev eth0 && in_net ip link set eth0 up &&
        nsenter --net=/proc/$p/ns/net sh -c "ip link set lo up && ip addr add $CLIENT_IP/24 dev eth0 && ip link set eth0 up"
}
in_client_net() {
    if [ -f "$STATE/client-net" ]; then nsenter --net="/proc/$(cat "$STATE/client-net")/ns/net" "$@"; else in_net "$@"; fi
}
# spawn_client LOG COMMAND...: like spawn, but on the mount's host.
spawn_client() {
    local log=$1; shift
    if [ -f "$STATE/client-net" ]; then # with another host name, Troupe does not use shared memory
        # shellcheck disable=SC2016
        set -- nsenter --net="/proc/$(cat "$STATE/client-net")/ns/net" unshare --uts \
            sh -c 'echo client >/proc/sys/kernel/hostname; exec "$@"' sh "$@"
    fi
    spawn "$log" "$@"
}
in_net() {
    if [ -f "$STATE/net" ]; then nsenter --net="/proc/$(cat "$STATE/net")/ns/net" "$@"; else "$@"; fi
}
# spawn LOG COMMAND...: starts a daemon in the background, and records its process id.
spawn() {
    local log=$1 ns=(); shift
    [ -f "$STATE/net" ] && ns=(nsenter --net="/proc/$(cat "$STATE/net")/ns/net")
    setsid "${ns[@]}" "$@" </dev/null >>"$STATE/$log" 2>&1 &
    echo $! >>"$STATE/pids"
}
# Prints the live processes of this system: the recorded ones, those in its namespaces, and their descendants.
all_pids() {
    python3 - "$STATE" <<'PY'
import os, sys
state = sys.argv[1]
def read(p, n):
    try: return open(f"{p}/{n}", errors="replace").read()
    except OSError: return ""
def link(p):
    try: return os.readlink(f"/proc/{p}/ns/net")
    except OSError: return ""
noted = [int(x) for x in read(state, "pids").split()]
nets = {link(read(state, n).strip() or "0") for n in ("net", "client-net")} - {"", link("self")}
kids, alive, todo = {}, set(), []
for p in filter(str.isdigit, os.listdir("/proc")):
    st = read(f"/proc/{p}", "stat").rsplit(")", 1)
    if len(st) < 2: continue
    st = st[1].split()
    if st[0] == "Z": continue
    p = int(p)
    alive.add(p); kids.setdefault(int(st[1]), []).append(p)
    if p in (os.getpid(), os.getppid()): continue
    if p in noted or link(p) in nets: todo.append(p)
seen = set()
while todo:
    p = todo.pop()
    if p in seen or p not in alive: continue
    seen.add(p); todo += kids.get(p, [])
print(*sorted(seen - {os.getpid(), os.getppid()}))
PY
}
# is_mounted DIRECTORY: unlike mountpoint(1), this also finds a mount whose process has died.
is_mounted() { findmnt --mountpoint "$1" >/dev/null; }
# usable MOUNT: waits until a file can be written and read back.
usable() {
    local i f=$1/.probe.$$
    for i in $(seq 600); do
        if mountpoint -q "$1" && echo x 2>/dev/null >"$f" && [ "$(cat "$f" 2>/dev/null)" = x ]; then rm -f "$f"; return 0; fi
        sleep 0.05
    done
    return 1
}
verb=${1:-}
main() {
    case $verb in
    install) need fio gcc libc6-dev git sqlite3 iproute2 && peer_install ;;
    start)
        MNT=$(realpath -m "${2:?mountpoint}")
        [ -e "$STATE" ] && die "already started (or not stopped): $STATE"
        mkdir -p "$STATE" "$MNT"
        echo "$MNT" >"$STATE/mnt"
        peer_start || { echo "$NAME: start failed, logs follow" >&2; tail -n 5 "$STATE"/*.log >&2; "$0" stop; exit 1; }
        usable "$MNT" || { tail -n 5 "$STATE"/*.log >&2; "$0" stop; die "mount is not usable"; } ;;
    stop)
        [ -e "$STATE" ] || return 0
        MNT=$(cat "$STATE/mnt")
        local i p
        for i in 1 2 3 4 5; do
            is_mounted "$MNT" || break
            umount "$MNT" 2>/dev/null || sleep 0.3
        done
        is_mounted "$MNT" && umount -l "$MNT"
        for p in $(all_pids); do kill "$p" 2>/dev/null; done
        for i in $(seq 50); do [ -z "$(all_pids)" ] && break; sleep 0.1; done
        for p in $(all_pids); do kill -9 "$p" 2>/dev/null; done
        for i in $(seq 20); do [ -z "$(all_pids)" ] && break; sleep 0.1; done
        peer_cleanup
        rm -rf --one-file-system "$STATE" ;;
    pids) all_pids ;;
    info) peer_info ;;
    *) echo "usage: $0 install | start MOUNTPOINT | stop | pids | info" >&2; exit 2 ;;
    esac
}
peer_install() { :; }; peer_cleanup() { :; }; peer_info() { :; }
