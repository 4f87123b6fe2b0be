#!/bin/bash
# bindfs, a widely used FUSE pass-through that is written in C.
. "$(dirname "$0")/common.sh"
peer_install() { need bindfs fuse3; }
peer_start() { mkdir "$STATE/data"; spawn client.log bindfs -f --multithreaded "$STATE/data" "$MNT"; }
peer_info() { echo "bindfs $(version_of bindfs), --multithreaded; one copy; fsync is passed to the local file system"; }
main "$@"
