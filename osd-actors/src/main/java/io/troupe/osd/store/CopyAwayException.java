package io.troupe.osd.store;

import java.io.IOException;

/** A replica is unreachable, so its data is unknown rather than lost. */
public final class CopyAwayException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean givenUp;

  /**
   * Creates the exception.
   *
   * @param givenUp the replica is declared lost, so nothing waits for data that only it has
   */
  public CopyAwayException(boolean givenUp, Throwable cause) {
    super("a replica is unreachable: " + cause.getMessage(), cause);
    this.givenUp = givenUp;
  }

  boolean isGivenUp() {
    return givenUp;
  }
}
