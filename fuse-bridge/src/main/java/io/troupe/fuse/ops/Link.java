package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.LinkIn;
import io.troupe.fuse.transport.FuseReplySender;
import io.troupe.fuse.transport.FuseRequest;

/** LINK: creates a hard link. */
final class Link implements FuseOperation {
  private final FuseSession session;

  Link(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, LinkIn.BYTES);
    FuseReplySender<Attributes> entry = FuseReplyWriter.entry(session, name);
    r.replyWhenDone(
        session.fs().link(LinkIn.inode(r.memory(), r.body()), r.nodeId(), name),
        (request, linked) -> {
          session.removed().forgotten(linked.inode()); // it may have had no name before
          entry.send(request, linked);
        });
  }
}
