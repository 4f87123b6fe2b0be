package io.troupe.fuse.ops;

import io.troupe.fuse.transport.Request;

/**
 * FORGET: the kernel has evicted an inode. Lookup counts are not tracked, because only open handles
 * keep an unlinked file alive.
 */
final class Forget implements Operation {
  private final Session session;

  Forget(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    session.forgotten(r.nodeId());
    r.noReply();
  }
}
