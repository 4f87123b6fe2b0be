package io.troupe.osd.store;

import io.troupe.lsm.StoreException;
import java.io.IOException;

/** Too few members of a set have synced a segment. Nothing is lost, and the sync can be retried. */
public final class NoQuorumException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean isFull;

  /**
   * Describes a failed sync.
   *
   * @param isFull whether members with full disks would have completed the quorum
   */
  public NoQuorumException(String message, boolean isFull) {
    super(message);
    this.isFull = isFull;
  }

  /** The refusal of a commit that depends on the sync. */
  StoreException asRefusal() {
    return new StoreException(
        isFull ? StoreException.Kind.NO_SPACE : StoreException.Kind.OVERLOADED,
        String.valueOf(getMessage()),
        this);
  }
}
