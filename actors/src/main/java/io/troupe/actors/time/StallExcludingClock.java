package io.troupe.actors.time;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures elapsed time, and stops while its owner's periodic timer is overdue. It never runs
 * backwards or faster than real time, so a lease that it times never expires early.
 *
 * <p>Counting ticks is no substitute: Pekko's scheduler rounds a delay up to its resolution of 100
 * ms and adds up to two more steps, so a timer of 250 ms takes 500 ms. Not thread-safe.
 */
public final class StallExcludingClock {
  /** A timer that is later than this shows that the process or the actor was not running. */
  private static final Duration MAX_LATENESS = Duration.ofMillis(500);

  private final LongSupplier nanos;
  private final long maxGapNanos;
  private long tickedNanos;
  private long countedNanos;
  private boolean isPaused;

  /**
   * Creates a clock that shows 0.
   *
   * @param interval the delay of the owner's timer
   * @param nanos a monotonic clock
   */
  public StallExcludingClock(Duration interval, LongSupplier nanos) {
    this.nanos = nanos;
    this.maxGapNanos = interval.plus(MAX_LATENESS).toNanos();
    this.tickedNanos = nanos.getAsLong();
  }

  public long millis() {
    return TimeUnit.NANOSECONDS.toMillis(countedAt(nanos.getAsLong()));
  }

  private long countedAt(long now) {
    return countedNanos + (isPaused ? 0 : Math.min(now - tickedNanos, maxGapNanos));
  }

  /** Lets the clock run for another interval. Call it whenever the timer is set. */
  public void tick() {
    long now = nanos.getAsLong();
    countedNanos = countedAt(now);
    tickedNanos = now;
    isPaused = false;
  }

  /** Stops the clock until the next tick. */
  public void pause() {
    tick();
    isPaused = true;
  }
}
