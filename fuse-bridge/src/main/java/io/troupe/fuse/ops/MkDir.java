package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.MkdirIn;
import io.troupe.fuse.transport.Request;

/** MKDIR: creates a directory. */
final class MkDir implements Operation {
  private final Session session;

  MkDir(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    Name name = Arguments.name(r, MkdirIn.BYTES);
    int mode = MkdirIn.mode(r.memory(), r.body());
    int umask = MkdirIn.umask(r.memory(), r.body());
    int permissions = Arguments.permissions(mode & ~umask);
    r.answer(
        session.fs().makeDirectory(r.nodeId(), name, permissions, Arguments.maker(r, mode, umask)),
        Replies.entry(session, name));
  }
}
