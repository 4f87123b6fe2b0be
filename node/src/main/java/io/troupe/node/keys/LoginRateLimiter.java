package io.troupe.node.keys;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Limits failed logins with token buckets. Each bucket holds {@link #MAX_ATTEMPTS} attempts and
 * regains one per {@link #REFILL_INTERVAL}. An attempt is charged in advance, so concurrent
 * attempts cannot exceed the limit. Thread-safe.
 */
final class LoginRateLimiter {
  static final int MAX_ATTEMPTS = 10;
  static final Duration REFILL_INTERVAL = Duration.ofSeconds(10);

  /**
   * Bounded because unauthenticated callers choose the bucket names. The least recently charged
   * bucket is evicted first.
   */
  private static final int MAX_BUCKETS = 50_000;

  /** The time at which each bucket will be full again. */
  private final SequencedMap<String, Instant> fullAt = new LinkedHashMap<>();

  /**
   * Takes one attempt from each bucket, or from none if any is empty.
   *
   * @return zero on success, otherwise the time until all buckets have an attempt
   */
  synchronized Duration tryAcquire(List<String> buckets, Instant now) {
    Duration maxRefillTime = REFILL_INTERVAL.multipliedBy(MAX_ATTEMPTS - 1);
    Duration wait = Duration.ZERO;
    for (String bucket : buckets) {
      Duration excess = timeUntilFull(bucket, now).minus(maxRefillTime);
      wait = excess.compareTo(wait) > 0 ? excess : wait;
    }
    if (wait.isZero()) {
      buckets.forEach(
          bucket ->
              fullAt.putLast(bucket, now.plus(timeUntilFull(bucket, now)).plus(REFILL_INTERVAL)));
      while (fullAt.size() > MAX_BUCKETS) {
        fullAt.pollFirstEntry();
      }
    }
    return wait;
  }

  private Duration timeUntilFull(String bucket, Instant now) {
    Duration timeUntilFull = Duration.between(now, fullAt.getOrDefault(bucket, now));
    // A value this large means that the clock was set back. A call overtaken by a later one exceeds
    // the capacity only slightly.
    return timeUntilFull.isNegative()
            || timeUntilFull.compareTo(REFILL_INTERVAL.multipliedBy(2L * MAX_ATTEMPTS)) > 0
        ? Duration.ZERO
        : timeUntilFull;
  }

  /**
   * Returns one attempt to each bucket. A full reset would let an account holder keep guessing
   * between valid logins.
   */
  synchronized void refund(List<String> buckets) {
    buckets.forEach(
        bucket -> fullAt.computeIfPresent(bucket, (same, at) -> at.minus(REFILL_INTERVAL)));
  }
}
