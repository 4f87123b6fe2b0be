package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** RELEASEDIR: see {@link OpenDir}. */
final class ReleaseDir implements FuseOperation {
  @Override
  public void handle(FuseRequest r) {
    r.replyDone();
  }
}
