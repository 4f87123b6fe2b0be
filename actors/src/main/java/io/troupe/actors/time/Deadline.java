package io.troupe.actors.time;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A point in time on a monotonic clock. Comparisons remain correct when the clock is negative or
 * wraps around, as {@link System#nanoTime} may. Immutable.
 */
public final class Deadline {
  private final LongSupplier nanoClock;
  private final long endNanos;

  private Deadline(LongSupplier nanoClock, long endNanos) {
    this.nanoClock = nanoClock;
    this.endNanos = endNanos;
  }

  /** Starts a timeout on the given clock. A timeout of zero has expired at once. */
  public static Deadline after(Duration timeout, LongSupplier nanoClock) {
    return new Deadline(nanoClock, nanoClock.getAsLong() + TimeUnit.NANOSECONDS.convert(timeout));
  }

  /** Starts a timeout on {@link System#nanoTime}, for code that no simulator runs. */
  public static Deadline after(Duration timeout) {
    return after(timeout, System::nanoTime);
  }

  /** Whether the clock has reached the deadline. */
  public boolean hasExpired() {
    return remainingNanos() == 0;
  }

  /** The time left, or zero once the deadline has expired. */
  public Duration remaining() {
    return Duration.ofNanos(remainingNanos());
  }

  /** Like {@link #remaining}, in nanoseconds. */
  public long remainingNanos() {
    return Math.max(0, endNanos - nanoClock.getAsLong());
  }
}
