package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.FuseFileHandleRequest;
import io.troupe.fuse.transport.FuseRequest;

/** RELEASE: the last reference to a handle is gone. No application sees the result. */
final class FuseReleaseHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseReleaseHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    long handle = FuseFileHandleRequest.handle(r.memory(), r.body());
    session.pages().released(r.nodeId(), handle);
    r.replyWhenDone(session.release(r.nodeId(), handle), FuseReplyWriter.DONE);
  }
}
