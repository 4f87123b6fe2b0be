package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.FuseForgetRequest;
import io.troupe.fuse.transport.FuseRequest;

/** BATCH_FORGET: {@link FuseForgetHandler} of many inodes. */
final class FuseBatchForgetHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseBatchForgetHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    int count = FuseForgetRequest.count(r.memory(), r.body());
    for (int i = 0; i < count; i++) {
      session.forgotten(FuseForgetRequest.nodeId(r.memory(), r.body(), i));
    }
    r.noReply();
  }
}
