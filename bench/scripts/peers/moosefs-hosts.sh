#!/bin/bash
# MooseFS with the mount on another host.
export NAME=moosefs-hosts TWO_HOSTS=1
exec "$(dirname "$0")/moosefs.sh" "$@"
