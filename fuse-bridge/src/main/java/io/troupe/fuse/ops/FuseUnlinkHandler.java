package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.transport.FuseRequest;

/** UNLINK: removes a name that does not refer to a directory. */
final class FuseUnlinkHandler implements FuseOpcodeHandler {
  private final FuseSession session;
  private final DentryRemovalSteps entryRemovalSupport;

  FuseUnlinkHandler(FuseSession session) {
    this.session = session;
    entryRemovalSupport = new DentryRemovalSteps(session);
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, 0);
    entryRemovalSupport.answer(r, name, () -> session.fs().unlink(r.nodeId(), name));
  }
}
