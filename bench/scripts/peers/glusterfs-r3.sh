#!/bin/bash
# GlusterFS with three local bricks and three replicas.
export NAME=glusterfs-r3 GLUSTER_BRICKS=3
exec "$(dirname "$0")/glusterfs.sh" "$@"
