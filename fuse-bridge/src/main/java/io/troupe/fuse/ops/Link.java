package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.LinkIn;
import io.troupe.fuse.transport.Answer;
import io.troupe.fuse.transport.Request;

/** LINK: creates a hard link. */
final class Link implements Operation {
  private final Session session;

  Link(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    Name name = Arguments.name(r, LinkIn.BYTES);
    Answer<Attributes> entry = Replies.entry(session, name);
    r.answer(
        session.fs().link(LinkIn.inode(r.memory(), r.body()), r.nodeId(), name),
        (request, linked) -> {
          session.removed().forgotten(linked.inode()); // it may have had no name before
          entry.send(request, linked);
        });
  }
}
