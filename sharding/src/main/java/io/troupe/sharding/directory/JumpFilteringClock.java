package io.troupe.sharding.directory;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * A monotonic clock for measuring how long services have been silent. It is read frequently, so a
 * large or backward step means that the system clock was set or the machine slept, and is ignored.
 */
final class JumpFilteringClock implements InstantSource {
  private final InstantSource clock;
  private final Duration maxStep;
  private Instant lastReading;
  private Instant now;

  JumpFilteringClock(InstantSource clock, Duration maxStep) {
    this.clock = clock;
    this.maxStep = maxStep;
    this.lastReading = clock.instant();
    this.now = lastReading;
  }

  @Override
  public Instant instant() {
    Instant reading = clock.instant();
    Duration passed = Duration.between(lastReading, reading);
    lastReading = reading;
    if (!passed.isNegative() && passed.compareTo(maxStep) <= 0) {
      now = now.plus(passed);
    }
    return now;
  }
}
