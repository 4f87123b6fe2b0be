package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** READLINK: the target of a symbolic link. */
final class ReadLink implements FuseOperation {
  private final FuseSession session;

  ReadLink(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    r.replyWhenDone(session.fs().readLink(r.nodeId()), FuseReplyWriter::bytes);
  }
}
