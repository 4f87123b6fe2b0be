package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.MknodIn;
import io.troupe.fuse.transport.Request;

/** MKNOD: creates a FIFO, socket, device node or regular file, without opening it. */
final class MkNod implements Operation {
  private final Session session;

  MkNod(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    Name name = Arguments.name(r, MknodIn.BYTES);
    int mode = MknodIn.mode(r.memory(), r.body());
    int umask = MknodIn.umask(r.memory(), r.body());
    int rdev = MknodIn.rdev(r.memory(), r.body());
    r.answer(
        session
            .fs()
            .makeNode(r.nodeId(), name, mode & ~umask, rdev, Arguments.maker(r, mode, umask)),
        Replies.entry(session, name));
  }
}
