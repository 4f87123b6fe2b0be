package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** FSYNCDIR: fsync(2) of a directory. */
final class FuseFsyncDirHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseFsyncDirHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    r.replyWhenDone(session.fs().fsyncDirectory(r.nodeId()), FuseReplyWriter.DONE);
  }
}
