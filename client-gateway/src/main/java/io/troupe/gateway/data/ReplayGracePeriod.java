package io.troupe.gateway.data;

import io.troupe.gateway.io.Timer;
import java.time.Duration;

/**
 * Lets reads wait for data that an OSD has lost, since its writer replays it within seconds if it
 * is alive. The reads of a volume share one period, so that a scan of many lost files waits only
 * once. Confined to the gateway actor.
 */
public final class ReplayGracePeriod {
  /** An idle writer checks for a loss every five seconds. */
  private static final Duration LENGTH = Duration.ofSeconds(10);

  /** A new period begins if no read has missed data for this long. */
  private static final Duration REST = Duration.ofSeconds(30);

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  private final Timer timer;
  private long begunNanos;
  private long lastMissNanos;

  public ReplayGracePeriod(Timer timer) {
    this.timer = timer;
    this.lastMissNanos = timer.nanos() - REST.toNanos();
  }

  /**
   * Schedules another attempt of a read that has missed data; returns false once the period is
   * over.
   */
  boolean retry(Runnable read) {
    long now = timer.nanos();
    if (now - lastMissNanos >= REST.toNanos()) {
      begunNanos = now;
    }
    lastMissNanos = now;
    if (now - begunNanos >= LENGTH.toNanos()) {
      return false;
    }
    timer.after(RETRY_DELAY, read);
    return true;
  }
}
