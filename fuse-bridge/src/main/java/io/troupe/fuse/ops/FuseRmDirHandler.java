package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.transport.FuseRequest;

/** RMDIR: removes an empty directory. */
final class FuseRmDirHandler implements FuseOpcodeHandler {
  private final FuseSession session;
  private final DentryRemovalSteps entryRemovalSupport;

  FuseRmDirHandler(FuseSession session) {
    this.session = session;
    entryRemovalSupport = new DentryRemovalSteps(session);
  }

  @Override
  public void handle(FuseRequest r) {
    Name name = FuseRequestArguments.name(r, 0);
    entryRemovalSupport.answer(r, name, () -> session.fs().removeDirectory(r.nodeId(), name));
  }
}
