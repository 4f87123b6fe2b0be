package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;

/** DESTROY: the last request of some mounts; the channel ends after it. */
final class FuseDestroyHandler implements FuseOpcodeHandler {
  @Override
  public void handle(FuseRequest r) {
    r.replyDone();
  }
}
