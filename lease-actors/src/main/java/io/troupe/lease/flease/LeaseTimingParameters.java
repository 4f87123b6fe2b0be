package io.troupe.lease.flease;

/**
 * The timing parameters of the lease protocol, in microseconds. They are the same on all nodes.
 *
 * @param maxLease maximum lease duration
 * @param drift maximum offset of any clock from true time
 * @param timeout usual upper bound on a round trip; safety does not depend on it
 * @param retries rounds after the first before a request is refused for lack of a majority
 */
public record LeaseTimingParameters(long maxLease, long drift, long timeout, int retries) {
  public LeaseTimingParameters {
    if (maxLease <= 0 || drift < 0 || timeout <= 0 || retries < 0) {
      throw new IllegalArgumentException(
          "lease duration and timeout must be positive, and drift and retries not negative: lease %d µs, drift %d µs, timeout %d µs, %d retries"
              .formatted(maxLease, drift, timeout, retries));
    }
    long least = minLease(drift, timeout);
    if (maxLease < least) {
      throw new IllegalArgumentException(
          ("a lease of %d ms is too short for clocks that may be %d ms off and messages that may"
                  + " take %d ms: it must last 7 times the drift plus 6 times the message timeout, %d"
                  + " ms")
              .formatted(maxLease / 1000, drift / 1000, timeout / 1000, least / 1000));
    }
  }

  /**
   * The minimum lease duration. Renewal starts with at least 3/8 of the usable time left. That must
   * cover a lost renewal (1 timeout) and a full round (2 timeouts), whose lease must still be valid
   * to an acceptor whose clock is 2 drifts ahead. The holder also stops 1 drift early. The rest is
   * rounding.
   */
  static long minLease(long drift, long timeout) {
    return 7 * drift + 6 * timeout;
  }

  /**
   * How long a participant that has lost its state must not vote: one lease, one drift for the
   * clock that set its expiry, and two drifts by which clocks may disagree on a round's start. The
   * lost state cannot affect later rounds.
   */
  public long mutePeriod() {
    return maxLease + 3 * drift;
  }

  /**
   * The idle time after which a cell is evicted, long enough that no round in flight is rejected.
   */
  long evictAfter() {
    return mutePeriod() + 2 * drift + 4 * timeout;
  }
}
