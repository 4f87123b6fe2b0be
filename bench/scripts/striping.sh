#!/bin/bash
# usage: bin/bench striping [OSDS [MBIT]] [--streams] [--replicas N] [--troupe CHECKOUT] [--dir DIR] [--json FILE]
#
# Measures how much faster one program gets with more OSDs. Each of the OSDS (default 4) is a separate host behind a link
# of MBIT Mbit/s (default 80) in both directions. The mount's link has no limit. After a write to warm up, one dd writes
# and reads a file on a volume of width 1, and on a volume of width OSDS. This needs root and iproute2.
#
#   --streams          skip width 1, and compare the Java client's two input streams with the mount's read
#   --replicas N       the number of replicas of each object (default 1)
#   --troupe CHECKOUT  measure the build of another checkout
#   --dir DIR          where to create the temporary directory (default: $TMPDIR, or else /var/tmp)
#   --json FILE        also write the results to this file
set -u
export LC_NUMERIC=C
usage() { echo "bench striping: $*; see --help" >&2; exit 2; }
checkout=$(dirname "$0")/../.. parent=${TMPDIR:-/var/tmp} replicas=1 json=/dev/null streams=
options=$(getopt -n 'bench striping' -o h -l help,streams,replicas:,troupe:,dir:,json:,only: -- "$@") || exit 2
eval set -- "$options"
while [ "$1" != -- ]; do
    case $1 in
    -h | --help) sed -n '2,/^set/s/^# \?//p' "$0"; exit ;;
    --streams) streams=yes; shift; continue ;;
    --replicas) replicas=$2 ;;
    --troupe) checkout=$2 ;;
    --dir) parent=$2 ;;
    --json) json=$2 ;;
    --only) ;; # passed by floors.py; the read needs the write, so both always run
    esac
    shift 2
done
osds=${2:-4} mbit=${3:-80} troupe=$(realpath -m "$checkout/bin/troupe")
[[ $# -le 3 && "$osds $mbit $replicas" =~ ^[1-9][0-9]*\ [1-9][0-9]*\ [1-9][0-9]*$ ]] || usage "OSDS, MBIT and N must be positive numbers"
((osds >= 2 && osds <= 200 && mbit >= 2)) || usage "OSDS must be 2 to 200, and MBIT at least 2"
[ -x "$troupe" ] || usage "there is no launcher at $troupe"
[ "$(id -u)" = 0 ] || usage "this benchmark needs root"
work=$(mktemp -d "$(realpath "$parent")/troupe-striping.XXXXXX") || exit 1
net=stripe$$
export XDG_CONFIG_HOME=$work XDG_DATA_HOME=$work TROUPE_HEAP=512m TROUPE_BUILD=no
namespaces() { ip netns list | awk -v p="$net-" 'index($1, p) == 1 {print $1}'; }
processes() { for n in $(namespaces); do ip netns pids "$n"; done; }
finish() {
    local status=$?
    for m in "$work"/width*; do timeout 20 umount "$m" 2>/dev/null || umount -l "$m" 2>/dev/null; done
    processes | xargs -r kill 2>/dev/null
    for _ in $(seq 50); do [ -z "$(processes)" ] && break; sleep 0.1; done
    processes | xargs -r kill -9 2>/dev/null
    for n in $(namespaces); do ip netns del "$n"; done
    if [ $status = 1 ]; then
        find "$work" -xdev -mindepth 1 ! -path "$work/*.log" -delete
        echo "bench striping: the logs are in $work" >&2
    else
        rm -rf --one-file-system "$work"
    fi
}
trap finish EXIT
trap 'exit 130' INT TERM
die() { tail -n 3 "$work"/*.log >&2; echo "bench striping: $*" >&2; exit 1; }
# host NUMBER [limited]: adds a network namespace. Its address is visible only to the other namespaces.
host() {
    ip netns add "$net-$1"
    ip -n "$net-hub" link add "port$1" type veth peer name eth0 netns "$net-$1"
    ip -n "$net-hub" link set "port$1" master hub up
    ip -n "$net-$1" addr add "198.51.100.$1/24" dev eth0
    ip -n "$net-$1" link set lo up; ip -n "$net-$1" link set eth0 up
    [ $# = 1 ] && return
    tc -n "$net-$1" qdisc add dev eth0 root tbf rate "${mbit}mbit" burst 128k limit 4m
    tc -n "$net-hub" qdisc add dev "port$1" root tbf rate "${mbit}mbit" burst 128k limit 4m
}
# on NUMBER ARGUMENT...: replaces this shell by a troupe command on that host.
# shellcheck disable=SC2016
on() { local n=$1; shift; exec nsenter --net="/run/netns/$net-$n" unshare --uts sh -c 'echo "$0" >/proc/sys/kernel/hostname; exec "$@"' "host$n" "$troupe" "$@"; }
start() { local log=$1; shift; (on "$@") >"$work/$log.log" 2>&1 </dev/null & disown; }
running() { for _ in $(seq 1200); do grep -qs 'is running' "$work/$1.log" && return; sleep 0.1; done; die "$1 did not start"; }
# rate MIB DD_OPERAND...: prints MiB/s.
rate() { local a=$EPOCHREALTIME; timeout -k 5 200 dd "${@:2}" bs=1M status=none || return 1; awk -v a="$a" -v b="$EPOCHREALTIME" -v m="$1" 'BEGIN{printf "%.1f", m/(b-a)}'; }
verify() { cmp -s "$work/content" "$work/back" || die "the data that $1 read differs from the data that was written"; }
# stream KIND: reads the wide volume's file in a new JVM on the mount's host, and adds its MiB/s to the figures.
stream() {
    rm -f "$work/back" "$work/back.rate"
    TROUPE_MAIN=$(dirname "$0")/StreamRead.java TROUPE_MAIN_JAR=$work/no-classes \
        TROUPE_JAVA_OPTS="${TROUPE_JAVA_OPTS:-} -Dtroupe.tls.key=$work/far.pem" \
        timeout --foreground -k 5 60 nsenter --net="/run/netns/$net-2" "$troupe" "$head" "w$osds" "$1" "$work/back" \
        >"$work/stream.log" 2>&1 </dev/null || die "the $1 stream failed"
    verify "the $1 stream"
    figures+=("$(cat "$work/back.rate")")
}

ip netns add "$net-hub" || exit 1
ip -n "$net-hub" link add hub type bridge; ip -n "$net-hub" link set hub up
head=198.51.100.1:2551; host 1; host 2
start head 1 node --roles dir,mrc --data "$work/head" --host 198.51.100.1 --port 2551; running head
for i in $(seq 11 $((10 + osds))); do
    host "$i" limited
    token=$( (on 1 invite --roles osd --node $head) 2>/dev/null | grep -oE '[^ ]{60,}' | head -1)
    start "osd$i" "$i" node --join "$token" --data "$work/osd$i" --host "198.51.100.$i" --port 2551
done
for i in $(seq 11 $((10 + osds))); do running "osd$i"; done
(cd "$work" && on 1 client create far --node $head) >"$work/key.log" 2>&1 || die "troupe client create failed"
figures=()
for width in 1 "$osds"; do
    [[ $streams && $width = 1 ]] && continue
    m=$work/width$width; mkdir "$m"; mib=$((mbit * width * 8 / 10))
    (on 1 mkvol "w$width" --width "$width" --replicas "$replicas" --node $head) >"$work/mkvol.log" 2>&1 || die "troupe mkvol failed"
    start mount 2 mount "w$width" "$m" --node $head --key "$work/far.pem"
    for _ in $(seq 600); do mountpoint -q "$m" && break; sleep 0.1; done; mountpoint -q "$m" || die "the volume was not mounted within a minute"
    head -c "${mib}M" /dev/urandom >"$work/content"
    dd if="$work/content" of="$m/warm" bs=1M count=$((8 * width)) conv=fsync status=none
    w=$(rate $mib if="$work/content" of="$m/f" conv=fsync) || die "the write failed"
    if [ "$streams" ]; then # the streams also read this file first
        dd if="$m/warm" iflag=nocache count=0 status=none; dd if="$m/warm" of=/dev/null bs=1M status=none
    fi
    dd if="$m/f" iflag=nocache count=0 status=none
    r=$(rate $mib if="$m/f" of="$work/back") || die "the read failed"
    verify "the mount"
    figures+=("$w" "$r"); umount "$m"
done
if [ "$streams" ]; then
    stream client; stream nio
    echo "${figures[*]}" | awk '{printf "mount %s, TroupeFile.inputStream %s, Files.newInputStream %s MiB/s; ratio %.2f %.2f\n", $2, $3, $4, $3/$2, $4/$2}'
    echo "${figures[*]}" | awk '{
        printf "{\"benchmark\": \"striping\", \"MiB_per_s\": {\"mount\": %s, \"client stream\": %s, \"nio stream\": %s},\n", $2, $3, $4
        printf " \"ratios\": {\"client stream\": %f, \"nio stream\": %f}}\n", $3/$2, $4/$2
    }' >"$json"
    exit
fi
echo "${figures[*]}" | awk -v n="$osds" '{printf "width 1: write %s, read %s MiB/s; width %d: write %s, read %s; gain %.2f %.2f\n", $1, $2, n, $3, $4, $3/$1, $4/$2}'
echo "${figures[*]}" | awk -v n="$osds" -v mbit="$mbit" '{
    printf "{\"benchmark\": \"striping\", \"MiB_per_s\": {\"1\": {\"write\": %s, \"read\": %s}, \"%d\": {\"write\": %s, \"read\": %s}},\n", $1, $2, n, $3, $4
    printf " \"ratios\": {\"write gain\": %f, \"read gain\": %f,", $3/$1, $4/$2
    printf " \"write at width 1 / link\": %f}}\n", $1 * 8 * 1.048576 / mbit
}' >"$json"
