package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseLinkRequest;
import io.troupe.fuse.transport.FuseReplySender;
import io.troupe.fuse.transport.FuseRequest;

/** LINK: creates a hard link. */
final class FuseLinkHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseLinkHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, FuseLinkRequest.BYTES);
    FuseReplySender<Attributes> entry = FuseReplyWriter.entry(session, name);
    r.replyWhenDone(
        session.fs().link(FuseLinkRequest.inode(r.memory(), r.body()), r.nodeId(), name),
        (request, linked) -> {
          session.removed().forgotten(linked.inode()); // it may have had no name before
          entry.send(request, linked);
        });
  }
}
