package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** ACCESS: the kernel checks permissions itself (default_permissions). */
final class FuseAccessHandler implements FuseOpcodeHandler {
  @Override
  public void handle(FuseRequest r) {
    r.replyDone();
  }
}
