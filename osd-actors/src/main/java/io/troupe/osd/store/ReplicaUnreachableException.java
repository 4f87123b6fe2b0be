package io.troupe.osd.store;

import java.io.IOException;

/** A replica is unreachable, so its data is unknown rather than lost. */
public final class ReplicaUnreachableException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean declaredLost;

  /**
   * Creates the exception.
   *
   * @param declaredLost the replica is declared lost, so nothing waits for data that only it has
   */
  public ReplicaUnreachableException(boolean declaredLost, Throwable cause) {
    super("a replica is unreachable: " + cause.getMessage(), cause);
    this.declaredLost = declaredLost;
  }

  public boolean isDeclaredLost() {
    return declaredLost;
  }
}
