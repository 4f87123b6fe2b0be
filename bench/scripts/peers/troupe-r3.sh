#!/bin/bash
# Troupe with three OSDs, three replicas and a separate mount process. Compare it with moosefs-r3.
export NAME=troupe-r3 TROUPE_OSDS=3 TROUPE_MKVOL="--replicas 3"
exec "$(dirname "$0")/troupe.sh" "$@"
