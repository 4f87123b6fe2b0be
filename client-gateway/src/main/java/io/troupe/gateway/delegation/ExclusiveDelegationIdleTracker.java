package io.troupe.gateway.delegation;

import java.time.Duration;

/**
 * Decides when a client releases its exclusive delegations (claims) in one partition. If it fell
 * silent with them, other clients would wait for the claim timeout although it has nothing to
 * flush. Not thread-safe.
 */
final class ExclusiveDelegationIdleTracker {
  /** After a pause of one second, the next changes go to the MRC anyway. */
  static final long IDLE_NANOS = Duration.ofSeconds(2).toNanos();

  private long lastRequest;
  private long released;
  private long usedNanos;

  /** Records a claim request. Request numbers are positive and increasing. */
  void requested(long number, long nanos) {
    lastRequest = number;
    used(nanos);
  }

  /** Records that a change has been added to the write-back queue. */
  void used(long nanos) {
    usedNanos = nanos;
  }

  /**
   * Returns true if the holder has to drop its claims now.
   *
   * @param nanos must be read before {@code hasBacklog}, so that no change is missed by both
   */
  boolean releaseIfIdle(long nanos, boolean hasBacklog) {
    if (released == lastRequest || hasBacklog || nanos - usedNanos < IDLE_NANOS) {
      return false;
    }
    released = lastRequest;
    return true;
  }

  /** The number of the last released request; 0 for none. */
  long released() {
    return released;
  }

  /** Whether the reply to a request may still be used. */
  boolean accepts(long request) {
    return request > released;
  }
}
