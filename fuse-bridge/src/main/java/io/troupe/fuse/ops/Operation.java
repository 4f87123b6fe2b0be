package io.troupe.fuse.ops;

import io.troupe.fuse.transport.Handler;

/** The handler of one FUSE opcode. */
interface Operation extends Handler {}
