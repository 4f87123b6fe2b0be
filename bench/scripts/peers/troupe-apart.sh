#!/bin/bash
# Troupe with separate processes for the metadata, one OSD and the mount. Compare it with moosefs.
export NAME=troupe-apart TROUPE_OSDS=1
exec "$(dirname "$0")/troupe.sh" "$@"
