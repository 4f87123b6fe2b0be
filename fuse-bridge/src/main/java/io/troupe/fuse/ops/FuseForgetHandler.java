package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/**
 * FORGET: the kernel has evicted an inode. Lookup counts are not tracked, because only open handles
 * keep an unlinked file alive.
 */
final class FuseForgetHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseForgetHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    session.forgotten(r.nodeId());
    r.noReply();
  }
}
