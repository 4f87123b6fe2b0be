package io.troupe.sharding.directory;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * A monotonic clock for measuring how long services have been silent. It is read frequently, so a
 * large or backward step means that the system clock was set or the machine slept, and is ignored.
 */
final class SteadyClock implements InstantSource {
  private final InstantSource clock;
  private final Duration mostBetweenLooks;
  private Instant lastLook;
  private Instant now;

  SteadyClock(InstantSource clock, Duration mostBetweenLooks) {
    this.clock = clock;
    this.mostBetweenLooks = mostBetweenLooks;
    this.lastLook = clock.instant();
    this.now = lastLook;
  }

  @Override
  public Instant instant() {
    Instant look = clock.instant();
    Duration passed = Duration.between(lastLook, look);
    lastLook = look;
    if (!passed.isNegative() && passed.compareTo(mostBetweenLooks) <= 0) {
      now = now.plus(passed);
    }
    return now;
  }
}
