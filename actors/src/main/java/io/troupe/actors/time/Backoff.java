package io.troupe.actors.time;

import java.time.Duration;

/**
 * One step of an exponential backoff: a delay that doubles up to a maximum. Keep the first step in
 * a constant, advance with {@link #next}, and reset by going back to the constant.
 *
 * <p>It reads no clock and adds no jitter, so protocol cores that use it stay deterministic.
 *
 * @param delay how long to wait at this step; positive and at most {@code max}
 */
public record Backoff(Duration delay, Duration max) {
  public Backoff {
    if (!delay.isPositive() || delay.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          "a backoff delay must be positive and at most " + max + ", but is " + delay);
    }
  }

  public static Backoff ofMillis(long delay, long max) {
    return new Backoff(Duration.ofMillis(delay), Duration.ofMillis(max));
  }

  /** Returns the following step. */
  public Backoff next() {
    return new Backoff(delayAfter(1), max);
  }

  /** Returns the delay that many steps later, for callers that count their attempts. */
  public Duration delayAfter(int steps) {
    Duration doubled = delay;
    for (int i = 0; i < steps && doubled.compareTo(max) < 0; i++) {
      doubled = doubled.plus(doubled);
    }
    return doubled.compareTo(max) < 0 ? doubled : max;
  }
}
