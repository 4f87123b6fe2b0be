package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.fuse.transport.FuseRequest;

/**
 * FSYNCDIR: fsync(2) of a directory. That of the mount's root syncs the whole volume, so that
 * {@code sync DIR} works where the kernel does not send SYNCFS.
 */
final class FuseFsyncDirHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseFsyncDirHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    var directory = session.fs().fsyncDirectory(r.nodeId());
    r.replyWhenDone(
        r.nodeId() == session.fs().root()
            ? AsyncResultCombinators.both(
                directory,
                session.syncer().sync().thenApply(session.syncer()::withUnreportedLosses))
            : directory,
        FuseReplyWriter.DONE);
  }
}
