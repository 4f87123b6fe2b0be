package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.MkdirIn;
import io.troupe.fuse.transport.FuseRequest;

/** MKDIR: creates a directory. */
final class MkDir implements FuseOperation {
  private final FuseSession session;

  MkDir(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, MkdirIn.BYTES);
    int mode = MkdirIn.mode(r.memory(), r.body());
    int umask = MkdirIn.umask(r.memory(), r.body());
    int permissions = FuseRequestArguments.permissions(mode & ~umask);
    r.replyWhenDone(
        session
            .fs()
            .makeDirectory(
                r.nodeId(), name, permissions, FuseRequestArguments.creator(r, mode, umask)),
        FuseReplyWriter.entry(session, name));
  }
}
