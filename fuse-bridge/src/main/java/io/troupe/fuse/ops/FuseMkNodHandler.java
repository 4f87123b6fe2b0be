package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseMknodRequest;
import io.troupe.fuse.transport.FuseRequest;

/** MKNOD: creates a FIFO, socket, device node or regular file, without opening it. */
final class FuseMkNodHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseMkNodHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, FuseMknodRequest.BYTES);
    int mode = FuseMknodRequest.mode(r.memory(), r.body());
    int umask = FuseMknodRequest.umask(r.memory(), r.body());
    int rdev = FuseMknodRequest.rdev(r.memory(), r.body());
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
