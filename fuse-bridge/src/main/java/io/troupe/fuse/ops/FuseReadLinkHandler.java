package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** READLINK: the target of a symbolic link. */
final class FuseReadLinkHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseReadLinkHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    r.replyWhenDone(session.fs().readLink(r.nodeId()), FuseReplyWriter::bytes);
  }
}
