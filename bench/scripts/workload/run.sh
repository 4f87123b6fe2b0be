#!/bin/bash
# run.sh DIRECTORY OUT.json: runs one pass of the workload in a directory, and prints its progress on stderr.
#
# OUT.json gets one flat object whose keys end in their unit. For rates (_ops_per_s, _iops, _MiB_per_s) more is better,
# and for times (_seconds, _us) less. A step that fails or exceeds its time limit is omitted, and listed under "failed".
#
#   BENCH_DIR          a scratch directory on a local disk (required)
#   BENCH_PARTS        the parts to run (probe,md,fio,work,sql); verify is an additional, untimed part
#   BENCH_FILES        the number of files in the archive (3000)
#   BENCH_FIO_MIB      the size of the large file (1024)
#   BENCH_MD_FILES     the number of files to create (10000)
#   BENCH_SECONDS      replaces the time limits of the metadata phases (2) and of the 4 KiB jobs (4 to 8)
#   BENCH_UID          the user that does the work, if this script runs as root
#   BENCH_KEEP_CACHES  1: do not drop the kernel's caches before cold measurements
#   MDTEST             the path of an mdtest binary, whose figures are then added
set -u
export LC_NUMERIC=C
HERE=$(cd "$(dirname "$0")" && pwd)
MNT=${1:?mount directory}; OUT=${2:?output file}
: "${BENCH_DIR:?must name a scratch directory}"
FILES=${BENCH_FILES:-3000} FIO_MIB=${BENCH_FIO_MIB:-1024}
MD_FILES=${BENCH_MD_FILES:-10000} MD_SECONDS=${BENCH_SECONDS:-2}
PARTS=,${BENCH_PARTS:-probe,md,fio,work,sql},
mkdir -p "$BENCH_DIR"
TMP=$(mktemp -d "$BENCH_DIR/run.XXXXXX"); W=$(mktemp -d "$MNT/bench.XXXXXX") || exit 1
trap 'cd /; rm -rf "$W" "$TMP"' EXIT
AS=()
if [ -n "${BENCH_UID:-}" ]; then
    AS=(setpriv --reuid "$BENCH_UID" --regid "$BENCH_UID" --clear-groups)
    chown "$BENCH_UID:$BENCH_UID" "$TMP" "$W"; chmod 755 "$TMP" "$W"
fi
RES=$TMP/res; FAILED=$TMP/failed; : >"$RES"; : >"$FAILED"
say() { echo "  $*" >&2; }
put() { echo "$1 $2" >>"$RES"; say "$1 = $2"; }
fail() { echo "$1" >>"$FAILED"; say "FAILED: $1"; }
drop() {
    [ -z "${BENCH_KEEP_CACHES:-}" ] || return 0
    sync
    echo 3 2>/dev/null >/proc/sys/vm/drop_caches || say "cannot drop the kernel's caches"
}
# runtime SECONDS: prints fio's option for this time limit, or for BENCH_SECONDS.
runtime() { awk -v s="${BENCH_SECONDS:-$1}" 'BEGIN{printf "--runtime=%dms", s * 1000 + 0.999}'; }
now() { echo "${EPOCHREALTIME/,/.}"; }
sub() { awk -v a="$1" -v b="$2" 'BEGIN{printf "%.3f", b-a}'; }
# timed KEY LIMIT COMMAND...: records the wall-clock seconds of a command.
timed() {
    local key=$1 limit=$2 t0 t1; shift 2
    t0=$(now)
    if timeout -k 5 "$limit" "${AS[@]}" "$@" >"$TMP/out" 2>"$TMP/err"; then
        t1=$(now); put "$key" "$(sub "$t0" "$t1")"
    else
        fail "$key: exit $?: $(tail -c 200 "$TMP/err" | tr '\n' ' ')"; return 1
    fi
}
BEGIN=$(now)
put load_before_1m "$(cut -d' ' -f1 /proc/loadavg)"

# Times a fixed computation, which shows whether other programs were using the processors.
spin() { local AS=(); [[ $PARTS != *,probe,* ]] || timed "$1" 60 python3 -c 'x=0
for i in range(12000000): x+=i&7'; }
spin cpu_probe_before_seconds

# ---- metadata
if [[ $PARTS == *,md,* ]]; then
    MDB=$BENCH_DIR/mdbench
    [ "$MDB" -nt "$HERE/mdbench.c" ] || gcc -O2 -pthread -o "$MDB" "$HERE/mdbench.c" || exit 1
    for mode in dir tree; do for th in 1 4; do
        "${AS[@]}" mkdir "$W/md"
        if timeout -k 5 90 "${AS[@]}" "$MDB" "$W/md" $mode $th "$MD_FILES" "$MD_SECONDS" >"$TMP/md" 2>"$TMP/err"; then
            while read -r ph _ _ rate; do put "md_${mode}_${th}t_${ph}_ops_per_s" "$rate"; done <"$TMP/md"
        else fail "md_${mode}_${th}t: exit $?: $(tail -c 200 "$TMP/err")"; fi
        rm -rf "$W/md"
    done; done
    if [ -n "${MDTEST:-}" ]; then
        mkdir "$W/mdtest"
        if timeout -k 5 90 "$MDTEST" -n 1000 -F -d "$W/mdtest" >"$TMP/mdt" 2>&1; then
            awk '/File creation/{print "create",$(NF-1)} /File stat/{print "stat",$(NF-1)} /File removal/{print "remove",$(NF-1)}' "$TMP/mdt" |
            while read -r k v; do put "mdtest_1p_file_${k}_ops_per_s" "$v"; done
        else fail "mdtest: exit $?"; fi
        rm -rf "$W/mdtest"
    fi
fi

# ---- fio
# Prints the processor seconds that the whole machine has used.
busy() { awk -v hz="$(getconf CLK_TCK)" '/^cpu /{printf "%.2f", ($2 + $3 + $4 + $7 + $8) / hz}' /proc/stat; }
# fio1 NAME OPTION...: runs one job, writes its results to $TMP/NAME.json, and sets $CPU to the machine's processor seconds.
fio1() {
    local n=$1 before; shift
    before=$(busy)
    timeout -k 5 90 "${AS[@]}" fio --name="$n" --directory="$W/fio" --ioengine=psync --fallocate=none --thread=1 \
        --output-format=json --output="$TMP/$n.json" "$@" >"$TMP/out" 2>"$TMP/err" &&
        CPU=$(sub "$before" "$(busy)") && return 0
    fail "$n: $(tail -c 200 "$TMP/err" | tr '\n' ' ')"; return 1
}
# fj NAME EXPRESSION: computes a figure from the read (r), write (w) and sync (s) results of a job.
fj() { python3 - "$TMP/$1.json" "$2" <<'PY'
import json, sys
t = open(sys.argv[1]).read()
j = json.loads(t[t.index("{"):])["jobs"][0]
print("%.1f" % eval(sys.argv[2], {}, {"r": j["read"], "w": j["write"], "s": j.get("sync", {})}))
PY
}
if [[ $PARTS == *,fio,* ]]; then
    "${AS[@]}" mkdir "$W/fio"
    fio1 seqwrite --filename=big --rw=write --bs=1m --size=${FIO_MIB}m --end_fsync=1 &&
        put cpu_per_GiB_written_seconds "$(fj seqwrite "$CPU * 1024 / $FIO_MIB")" &&
        put seqwrite_1m_fsync_MiB_per_s "$(fj seqwrite 'w["io_kbytes"]/1024/(max(1, w["runtime"])/1000)')"
    drop
    fio1 seqread --filename=big --rw=read --bs=1m --size=${FIO_MIB}m &&
        put cpu_per_GiB_read_seconds "$(fj seqread "$CPU * 1024 / $FIO_MIB")" &&
        put seqread_1m_cold_MiB_per_s "$(fj seqread 'r["bw"]/1024')"
    fio1 seqread2 --filename=big --rw=read --bs=1m --size=${FIO_MIB}m --invalidate=0 &&
        put seqread_1m_again_MiB_per_s "$(fj seqread2 'r["bw"]/1024')"
    drop
    fio1 randread --filename=big --rw=randread --bs=4k --size=${FIO_MIB}m --io_size=256m "$(runtime 4)" &&
        put randread_4k_cold_iops "$(fj randread 'r["iops"]')"
    drop
    fio1 randread4 --filename=big --rw=randread --bs=4k --size=${FIO_MIB}m --io_size=256m "$(runtime 4)" --numjobs=4 --group_reporting &&
        put randread_4k_cold_4jobs_iops "$(fj randread4 'r["iops"]')"
    drop
    fio1 randreadd --filename=big --rw=randread --bs=4k --size=${FIO_MIB}m --io_size=256m "$(runtime 4)" --direct=1 &&
        put randread_4k_direct_iops "$(fj randreadd 'r["iops"]')"
    fio1 randwrite --filename=big --rw=randwrite --bs=4k --size=${FIO_MIB}m --io_size=32m "$(runtime 8)" --end_fsync=1 &&
        put randwrite_4k_fsync_at_end_iops "$(fj randwrite 'w["total_ios"]/(max(1, w["runtime"])/1000)')"
    fio1 fsync4k --filename=log --rw=write --bs=4k --size=64m --fsync=1 "$(runtime 5)" --time_based && {
        put cpu_per_fsync_us "$(fj fsync4k "$CPU * 1e6 / max(1, w['total_ios'])")"
        put fsync_4k_iops "$(fj fsync4k 'w["iops"]')"
        put fsync_4k_sync_p50_us "$(fj fsync4k 's["lat_ns"]["percentile"]["50.000000"]/1000')"
        put fsync_4k_sync_p99_us "$(fj fsync4k 's["lat_ns"]["percentile"]["99.000000"]/1000')"
        put fsync_4k_write_p50_us "$(fj fsync4k 'w["clat_ns"]["percentile"]["50.000000"]/1000')"
        put fsync_4k_write_p99_us "$(fj fsync4k 'w["clat_ns"]["percentile"]["99.000000"]/1000')"
    }
    timed osync_1000_appends_seconds 90 dd if=/dev/zero of="$W/fio/appended" bs=4k count=1000 oflag=sync
    rm -rf "$W/fio"
fi

# ---- content
# numbers BYTES: prints data in which no block repeats.
numbers() { seq 999999999999 2>/dev/null | head -c "$1"; }
# verify NAME BYTES DD_OPERAND...: writes a file, and compares it with a cold read. This would distort fio's figures.
verify() {
    local file=$W/$1 bytes=$2; shift 2
    if numbers "$bytes" | timeout -k 5 600 "${AS[@]}" dd of="$file" iflag=fullblock status=none "$@" 2>"$TMP/err"; then
        drop
        numbers "$bytes" | timeout -k 5 600 cmp - "$file" >"$TMP/err" 2>&1 ||
            fail "$file differs from what was written: $(tail -c 200 "$TMP/err" | tr '\n' ' ')"
    else fail "cannot write $file: $(tail -c 200 "$TMP/err" | tr '\n' ' ')"; fi
    rm -f "$file"
}
if [[ $PARTS == *,verify,* ]]; then
    verify large $((FIO_MIB << 20)) bs=1M conv=fsync
    verify small $((100 << 12)) bs=4k oflag=sync
fi

# ---- applications
if [[ $PARTS == *,work,* ]]; then
    TAR=$BENCH_DIR/tree-$FILES.tar
    [ -s "$TAR" ] || { python3 "$HERE/gentree.py" "$TAR.new" "$FILES" && mv "$TAR.new" "$TAR"; } || exit 1
    "${AS[@]}" mkdir "$W/work"; cd "$W/work" || exit 1
    cat "$TAR" >/dev/null
    export HOME=$TMP GIT_CONFIG_NOSYSTEM=1
    G="git -c user.name=b -c user.email=b@example.com -c gc.auto=0 -c maintenance.auto=false"
    if timed work_untar_seconds 90 tar xf "$TAR"; then
        [ "$(find src -type f | wc -l)" = "$FILES" ] || fail "untar: files are missing"
        drop
        timed work_find_stat_cold_seconds 60 sh -c 'find src -type f -print0 | xargs -0 stat -c %s'
        drop
        timed work_grep_r_cold_seconds 60 sh -c "grep -rc needle src | grep -vc ':0\$'"
        timed work_cp_r_seconds 90 cp -r src copy
        timed work_diff_r_seconds 60 diff -rq src copy
        timed work_git_init_add_seconds 120 sh -c "cd src && $G init -q . && $G add -A ."
        timed work_git_commit_seconds 60 sh -c "cd src && $G commit -qm x"
        drop
        timed work_git_status_cold_seconds 60 sh -c "cd src && $G status --porcelain | wc -l"
        (cd src && timeout 60 "${AS[@]}" $G fsck --no-dangling >/dev/null 2>&1) || fail "git fsck"
        timed work_rm_rf_seconds 120 sh -c 'rm -rf copy src'
    fi
    cd /; rm -rf "$W/work"
fi

# ---- sqlite
if [[ $PARTS == *,sql,* ]]; then
    { echo 'PRAGMA journal_mode=DELETE; PRAGMA synchronous=FULL; CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT);'
      for i in $(seq 500); do echo "INSERT INTO t(v) VALUES('row $i of the table');"; done
      echo 'SELECT count(*) FROM t; PRAGMA integrity_check;'; } >"$TMP/sql"
    t0=$(now)
    if timeout -k 5 90 "${AS[@]}" sqlite3 "$W/db.sqlite" <"$TMP/sql" >"$TMP/out" 2>"$TMP/err" && [ "$(tail -2 "$TMP/out" | tr '\n' ' ')" = "500 ok " ]; then
        put sqlite_500_inserts_seconds "$(sub "$t0" "$(now)")"
    else fail "sqlite: $(tail -c 200 "$TMP/err" "$TMP/out" | tr '\n' ' ')"; fi
fi
spin cpu_probe_after_seconds
put suite_seconds "$(sub "$BEGIN" "$(now)")"
python3 - "$RES" "$FAILED" "$OUT" <<'PY'
import json, sys
d = {}
for l in open(sys.argv[1]):
    k, v = l.split()
    d[k] = float(v)
d["failed"] = [l.strip() for l in open(sys.argv[2])]
json.dump(d, open(sys.argv[3], "w"), indent=1)
PY
