package io.troupe.lsm.replicated;

/**
 * Timing and flow control of a replicated log.
 *
 * @param retryNanos retransmission interval
 * @param window maximum number of entries in flight to a member
 */
public record LogReplicationSettings(long retryNanos, int window) {

  private static final int TIMEOUT_RETRIES = 10;

  public LogReplicationSettings {
    if (retryNanos < 1 || window < 1) {
      throw new IllegalArgumentException(
          "the retry interval and send window of log replication must be positive");
    }
  }

  /**
   * The time after which a disk, master or member counts as unresponsive. A later response does no
   * harm.
   */
  long timeoutNanos() {
    return TIMEOUT_RETRIES * retryNanos;
  }
}
