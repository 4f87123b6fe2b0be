package io.troupe.fuse.takeover;

import java.time.Duration;

/**
 * Decides when a new mount starts its spare process. The start of a JVM would take a core from the
 * mount's first work, so it waits for a pause in that work. Not thread-safe.
 */
final class FirstSpareDelay {
  private static final Duration MIN = Duration.ofSeconds(30);
  private static final Duration MAX = Duration.ofMinutes(2);

  /** A mount that uses less of a core than this is idle. */
  private static final int IDLE_PERCENT = 10;

  private Duration lastAge = Duration.ZERO;
  private Duration lastProcessorTime = Duration.ZERO;

  /**
   * Returns whether the delay is over. The mount's load is measured since the previous call.
   *
   * @param age how long the mount has served
   * @param processorTime how much processor time its process has used in all
   */
  boolean isOver(Duration age, Duration processorTime) {
    long used = processorTime.minus(lastProcessorTime).toMillis();
    boolean isIdle = used * 100 < age.minus(lastAge).toMillis() * IDLE_PERCENT;
    lastAge = age;
    lastProcessorTime = processorTime;
    return age.compareTo(isIdle ? MIN : MAX) >= 0;
  }
}
