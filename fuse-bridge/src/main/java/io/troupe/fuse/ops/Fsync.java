package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.HandleIn;
import io.troupe.fuse.transport.FuseRequest;

/** FSYNC: fsync(2) and fdatasync(2) of a file. */
final class Fsync implements FuseOperation {
  private final FuseSession session;

  Fsync(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    long handle = HandleIn.handle(r.memory(), r.body());
    r.replyWhenDone(
        HandleIn.isDataSync(r.memory(), r.body())
            ? session.fs().fdatasync(handle)
            : session.fs().fsync(handle),
        FuseReplyWriter.DONE);
  }
}
