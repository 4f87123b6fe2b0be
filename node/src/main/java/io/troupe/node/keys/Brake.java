package io.troupe.node.keys;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Slows down who fails again and again: each has {@link #TRIES}, and gets one back after each
 * {@link #PAUSE}. A try is paid for before it is made, so that many at once gain nothing.
 * Thread-safe.
 */
final class Brake {
  static final int TRIES = 10;
  static final Duration PAUSE = Duration.ofSeconds(10);

  /** Strangers choose them; who has not tried for the longest is forgotten first. */
  private static final int MOST_KNOWN = 50_000;

  /** When each has all its tries again. */
  private final SequencedMap<String, Instant> rested = new LinkedHashMap<>();

  /**
   * Takes a try of each of them, or of none.
   *
   * @return for how long one of them has none; zero where they were taken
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
    // Nobody owes so much, unless the clock was set back; a call that is overtaken owes a little
    // more.
    return owed.isNegative() || owed.compareTo(PAUSE.multipliedBy(2L * TRIES)) > 0
        ? Duration.ZERO
        : owed;
  }

  /** That one try alone: else who has an account could guess on between logins. */
  synchronized void giveBack(List<String> all) {
    all.forEach(who -> rested.computeIfPresent(who, (same, at) -> at.minus(PAUSE)));
  }
}
