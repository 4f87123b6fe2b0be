package io.troupe.lsm.replicated;

/**
 * Timing and flow control of a replicated log.
 *
 * @param retryNanos retransmission interval
 * @param window maximum number of entries in flight to a member
 */
public record LogSettings(long retryNanos, int window) {

  private static final int PATIENCE = 10;

  public LogSettings {
    if (retryNanos < 1 || window < 1) {
      throw new IllegalArgumentException("retry and window must be positive");
    }
  }

  /**
   * The time after which a disk, master or member counts as unresponsive. A later response does no
   * harm.
   */
  long patienceNanos() {
    return PATIENCE * retryNanos;
  }
}
