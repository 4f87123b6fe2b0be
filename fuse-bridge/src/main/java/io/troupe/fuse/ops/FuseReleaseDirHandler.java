package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** RELEASEDIR: see {@link FuseOpenDirHandler}. */
final class FuseReleaseDirHandler implements FuseOpcodeHandler {
  @Override
  public void handle(FuseRequest r) {
    r.replyDone();
  }
}
