package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** READDIR: names of a directory. */
final class FuseReadDirHandler implements FuseOpcodeHandler {
  private final DirectoryListingWriter readDirHandler;

  FuseReadDirHandler(FuseSession session) {
    readDirHandler = new DirectoryListingWriter(session, false);
  }

  @Override
  public void handle(FuseRequest r) {
    readDirHandler.handle(r);
  }
}
