#!/bin/bash
# MooseFS with three chunk servers, three replicas and durable settings.
export NAME=moosefs-r3-sync MOOSE_CS=3 MOOSE_GOAL=3 MOOSE_SYNC=1
exec "$(dirname "$0")/moosefs.sh" "$@"
