#!/bin/bash
# A bind mount of a local directory, on the file system that holds $BENCH_DIR.
. "$(dirname "$0")/common.sh"
peer_start() { mkdir "$STATE/data"; mount --bind "$STATE/data" "$MNT"; }
peer_info() { echo "local $(stat -f -c %T "$BENCH_DIR") directory, bind mount, mount options of the host: $(findmnt -no OPTIONS -T "$BENCH_DIR"); one copy; fsync goes to the disk"; }
main "$@"
