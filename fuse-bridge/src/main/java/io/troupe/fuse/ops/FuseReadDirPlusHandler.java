package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** READDIRPLUS: names and attributes, which saves a lookup of each. */
final class FuseReadDirPlusHandler implements FuseOpcodeHandler {
  private final DirectoryListingWriter readDirHandler;

  FuseReadDirPlusHandler(FuseSession session) {
    readDirHandler = new DirectoryListingWriter(session, true);
  }

  @Override
  public void handle(FuseRequest r) {
    readDirHandler.handle(r);
  }
}
