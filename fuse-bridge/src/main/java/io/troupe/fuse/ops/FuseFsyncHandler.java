package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.FuseFileHandleRequest;
import io.troupe.fuse.transport.FuseRequest;

/** FSYNC: fsync(2) and fdatasync(2) of a file. */
final class FuseFsyncHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseFsyncHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    long handle = FuseFileHandleRequest.handle(r.memory(), r.body());
    var synced =
        FuseFileHandleRequest.isDataSync(r.memory(), r.body())
            ? session.fs().fdatasync(handle)
            : session.fs().fsync(handle);
    r.replyWhenDone(
        synced.thenApply(session.syncErrors().take(handle, r)::orElse), FuseReplyWriter.DONE);
  }
}
