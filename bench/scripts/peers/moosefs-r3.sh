#!/bin/bash
# MooseFS with three chunk servers and three replicas.
export NAME=moosefs-r3 MOOSE_CS=3 MOOSE_GOAL=3
exec "$(dirname "$0")/moosefs.sh" "$@"
