#!/bin/bash
# MooseFS with one chunk server and durable settings.
export NAME=moosefs-sync MOOSE_SYNC=1
exec "$(dirname "$0")/moosefs.sh" "$@"
