package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.MknodIn;
import io.troupe.fuse.transport.FuseRequest;

/** MKNOD: creates a FIFO, socket, device node or regular file, without opening it. */
final class MkNod implements FuseOperation {
  private final FuseSession session;

  MkNod(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, MknodIn.BYTES);
    int mode = MknodIn.mode(r.memory(), r.body());
    int umask = MknodIn.umask(r.memory(), r.body());
    int rdev = MknodIn.rdev(r.memory(), r.body());
    r.replyWhenDone(
        session
            .fs()
            .makeNode(
                r.nodeId(),
                name,
                mode & ~umask,
                rdev,
                FuseRequestArguments.creator(r, mode, umask)),
        FuseReplyWriter.entry(session, name));
  }
}
