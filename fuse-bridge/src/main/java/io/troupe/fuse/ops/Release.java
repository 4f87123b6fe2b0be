package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.HandleIn;
import io.troupe.fuse.transport.Request;

/** RELEASE: the last reference to a handle is gone. No application sees the result. */
final class Release implements Operation {
  private final Session session;

  Release(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    long handle = HandleIn.handle(r.memory(), r.body());
    session.pages().released(r.nodeId(), handle);
    r.answer(session.release(r.nodeId(), handle), Replies.DONE);
  }
}
