package io.troupe.lease;

import com.typesafe.config.Config;
import io.troupe.lease.flease.LeaseResourceLimits;
import io.troupe.lease.flease.LeaseTimingParameters;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The settings under {@code troupe.lease}.
 *
 * @param tick interval at which timers are checked
 * @param handOverLimit how long a stopping node waits for holders to release their leases
 */
public record LeaseSettings(
    LeaseTimingParameters timing,
    LeaseResourceLimits limits,
    Duration tick,
    Duration handOverLimit) {
  /** Limit on unanswered acquire requests per cell; further requests are refused. */
  static final int MAX_PENDING_ACQUIRES = 64;

  /**
   * Parses and validates the settings.
   *
   * @throws IllegalArgumentException if the duration is too short for the clock drift and message
   *     timeout
   */
  public static LeaseSettings of(Config c) {
    LeaseTimingParameters timing =
        new LeaseTimingParameters(
            micros(c, "duration"),
            micros(c, "clock-drift"),
            micros(c, "message-timeout"),
            c.getInt("retries"));
    int cells = c.getInt("max-cells");
    return new LeaseSettings(
        timing,
        new LeaseResourceLimits(
            cells, cells, Math.max(c.getInt("max-queued"), 1), c.getInt("max-batch")),
        c.getDuration("tick"),
        c.getDuration("hand-over-limit"));
  }

  private static long micros(Config c, String key) {
    return c.getDuration(key, TimeUnit.MICROSECONDS);
  }
}
