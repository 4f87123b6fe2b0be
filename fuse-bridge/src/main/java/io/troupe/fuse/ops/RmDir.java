package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.transport.Request;

/** RMDIR: removes an empty directory. */
final class RmDir implements Operation {
  private final Session session;
  private final Removing removing;

  RmDir(Session session) {
    this.session = session;
    removing = new Removing(session);
  }

  @Override
  public void handle(Request r) {
    Name name = Arguments.name(r, 0);
    removing.answer(r, name, () -> session.fs().removeDirectory(r.nodeId(), name));
  }
}
