package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** SYNCFS: sync(2) and syncfs(2), after the kernel has written back its dirty pages. */
final class FuseSyncFsHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseSyncFsHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    VolumeSyncer syncer = session.syncer();
    r.replyWhenDone(syncer.untilOwnUnmount(syncer.sync()), FuseReplyWriter.DONE);
  }
}
