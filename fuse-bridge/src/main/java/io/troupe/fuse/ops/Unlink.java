package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.transport.Request;

/** UNLINK: removes a name that does not refer to a directory. */
final class Unlink implements Operation {
  private final Session session;
  private final Removing removing;

  Unlink(Session session) {
    this.session = session;
    removing = new Removing(session);
  }

  @Override
  public void handle(Request r) {
    Name name = Arguments.name(r, 0);
    removing.answer(r, name, () -> session.fs().unlink(r.nodeId(), name));
  }
}
