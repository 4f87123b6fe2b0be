package io.troupe.node.keys;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Limits failed logins with token buckets. Each bucket holds {@link #TRIES} attempts and regains
 * one per {@link #PAUSE}. An attempt is charged in advance, so concurrent attempts cannot exceed
 * the limit. Thread-safe.
 */
final class Brake {
  static final int TRIES = 10;
  static final Duration PAUSE = Duration.ofSeconds(10);

  /**
   * Bounded because unauthenticated callers choose the bucket names. The least recently charged
   * bucket is evicted first.
   */
  private static final int MOST_KNOWN = 50_000;

  /** The time at which each bucket will be full again. */
  private final SequencedMap<String, Instant> rested = new LinkedHashMap<>();

  /**
   * Takes one attempt from each bucket, or from none if any is empty.
   *
   * @return zero on success, otherwise the time until all buckets have an attempt
   */
  synchronized Duration take(List<String> all, Instant now) {
    Duration most = PAUSE.multipliedBy(TRIES - 1);
    Duration wait = Duration.ZERO;
    for (String who : all) {
      Duration over = owed(who, now).minus(most);
      wait = over.compareTo(wait) > 0 ? over : wait;
    }
    if (wait.isZero()) {
      all.forEach(who -> rested.putLast(who, now.plus(owed(who, now)).plus(PAUSE)));
      while (rested.size() > MOST_KNOWN) {
        rested.pollFirstEntry();
      }
    }
    return wait;
  }

  private Duration owed(String who, Instant now) {
    Duration owed = Duration.between(now, rested.getOrDefault(who, now));
    // A value this large means that the clock was set back. A call overtaken by a later one exceeds
    // the capacity only slightly.
    return owed.isNegative() || owed.compareTo(PAUSE.multipliedBy(2L * TRIES)) > 0
        ? Duration.ZERO
        : owed;
  }

  /**
   * Returns one attempt to each bucket. A full reset would let an account holder keep guessing
   * between valid logins.
   */
  synchronized void giveBack(List<String> all) {
    all.forEach(who -> rested.computeIfPresent(who, (same, at) -> at.minus(PAUSE)));
  }
}
