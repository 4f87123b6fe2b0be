package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.HandleIn;
import io.troupe.fuse.transport.Request;

/** FSYNC: fsync(2) and fdatasync(2) of a file. */
final class Fsync implements Operation {
  private final Session session;

  Fsync(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    long handle = HandleIn.handle(r.memory(), r.body());
    r.answer(
        HandleIn.isDataSync(r.memory(), r.body())
            ? session.fs().fdatasync(handle)
            : session.fs().fsync(handle),
        Replies.DONE);
  }
}
