package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** READDIR: names of a directory. */
final class ReadDir implements FuseOperation {
  private final ReadDirHandler readDirHandler;

  ReadDir(FuseSession session) {
    readDirHandler = new ReadDirHandler(session, false);
  }

  @Override
  public void handle(FuseRequest r) {
    readDirHandler.handle(r);
  }
}
