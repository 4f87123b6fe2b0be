#!/bin/bash
# Like troupe-apart, but the mount is on another host and has a client key. Compare it with moosefs-hosts.
export NAME=troupe-hosts TROUPE_OSDS=1 TWO_HOSTS=1
exec "$(dirname "$0")/troupe.sh" "$@"
