package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** READDIRPLUS: names and attributes, which saves a lookup of each. */
final class ReadDirPlus implements FuseOperation {
  private final ReadDirHandler readDirHandler;

  ReadDirPlus(FuseSession session) {
    readDirHandler = new ReadDirHandler(session, true);
  }

  @Override
  public void handle(FuseRequest r) {
    readDirHandler.handle(r);
  }
}
