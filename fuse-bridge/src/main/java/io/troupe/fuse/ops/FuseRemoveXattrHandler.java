package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** REMOVEXATTR: removes an extended attribute. */
final class FuseRemoveXattrHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseRemoveXattrHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    r.replyWhenDone(
        session.fs().removeXattr(r.nodeId(), XattrNames.readForChange(r, 0)), FuseReplyWriter.DONE);
  }
}
