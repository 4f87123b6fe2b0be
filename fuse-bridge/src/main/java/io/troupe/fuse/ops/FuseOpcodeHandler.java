package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequestHandler;

/** The handler of one FUSE opcode. */
interface FuseOpcodeHandler extends FuseRequestHandler {}
