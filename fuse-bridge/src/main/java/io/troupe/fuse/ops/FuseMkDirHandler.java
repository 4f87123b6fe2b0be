package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseMkdirRequest;
import io.troupe.fuse.transport.FuseRequest;

/** MKDIR: creates a directory. */
final class FuseMkDirHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseMkDirHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, FuseMkdirRequest.BYTES);
    int mode = FuseMkdirRequest.mode(r.memory(), r.body());
    int umask = FuseMkdirRequest.umask(r.memory(), r.body());
    int permissions = FuseRequestArguments.permissions(mode & ~umask);
    r.replyWhenDone(
        session
            .fs()
            .makeDirectory(
                r.nodeId(), name, permissions, FuseRequestArguments.creator(r, mode, umask)),
        FuseReplyWriter.entry(session, name));
  }
}
