package io.troupe.osd.store;

import java.io.IOException;

/**
 * This node is no longer the master of the replica set. The operation may have taken effect, and
 * should be retried at the next master.
 */
public final class NotReplicaSetMasterException extends IOException {
  private static final long serialVersionUID = 1L;

  public NotReplicaSetMasterException(String content) {
    super(content + " has failed over, or is failing over, to another OSD");
  }

  public NotReplicaSetMasterException(String content, Throwable cause) {
    super(
        content + " has failed over, or is failing over, to another OSD: " + cause.getMessage(),
        cause);
  }
}
