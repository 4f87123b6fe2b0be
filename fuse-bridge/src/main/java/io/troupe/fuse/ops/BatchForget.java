package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.ForgetIn;
import io.troupe.fuse.transport.FuseRequest;

/** BATCH_FORGET: {@link Forget} of many inodes. */
final class BatchForget implements FuseOperation {
  private final FuseSession session;

  BatchForget(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    int count = ForgetIn.count(r.memory(), r.body());
    for (int i = 0; i < count; i++) {
      session.forgotten(ForgetIn.nodeId(r.memory(), r.body(), i));
    }
    r.noReply();
  }
}
