package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.CStringReader;
import io.troupe.fuse.transport.FuseRequest;

/** SYMLINK: creates a symbolic link. The name comes first, the target second. */
final class FuseSymlinkHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseSymlinkHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, 0);
    byte[] target = CStringReader.read(r.memory(), r.body() + name.length() + 1, r.end());
    r.replyWhenDone(
        session.fs().makeSymlink(r.nodeId(), name, target, FuseRequestArguments.caller(r)),
        FuseReplyWriter.entry(session, name));
  }
}
