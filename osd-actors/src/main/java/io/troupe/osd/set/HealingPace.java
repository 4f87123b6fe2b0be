package io.troupe.osd.set;

import io.troupe.osd.store.Use;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * How fast an OSD fetches the blocks that it lacks, for all of its sets together. That goes in
 * bursts, each of which is synced: a client's sync waits for what the disk has to write before it,
 * so they are small while there are clients, and the disk is theirs in between. Thread-safe; times
 * are those of {@link System#nanoTime}.
 */
public final class HealingPace {
  /** Some milliseconds of a disk. */
  static final long BURST_IN_USE = 2L << 20;

  /** Its sync is little beside it. */
  static final long BURST_AT_REST = 64L << 20;

  /** A low speed holds within a second, too. */
  private static final int BURSTS_A_SECOND = 4;

  /** A burst that took long has waited for somebody who was away, and used no disk. */
  private static final long LONGEST_WORK = TimeUnit.SECONDS.toNanos(1);

  private static final long SOURCE_BUSY_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final long bytesPerSecond;
  private final int sharePercent;
  private final Use use;

  /** When what was copied so far would have been at that speed. */
  private long freeAt;

  private long sourceBusyUntil;

  /**
   * Of an OSD that has copied nothing yet.
   *
   * @param sharePercent of the time that a set's healing takes while clients use the OSD
   * @param uses how often they have so far
   */
  public HealingPace(long bytesPerSecond, int sharePercent, LongSupplier uses, long now) {
    this.bytesPerSecond = bytesPerSecond;
    this.sharePercent = sharePercent;
    this.use = new Use(uses, TimeUnit.NANOSECONDS.toMillis(now));
    this.freeAt = now;
    this.sourceBusyUntil = now;
  }

  /** One that never rests. */
  public static HealingPace unbounded() {
    return new HealingPace(Long.MAX_VALUE, 100, () -> 0, System.nanoTime());
  }

  /** Whether clients use this OSD. */
  boolean isBusy(long now) {
    return use.isBusy(TimeUnit.NANOSECONDS.toMillis(now));
  }

  /** Clients use an OSD that this one reads from. It counts like local use for a few seconds. */
  synchronized void sourceIsBusy(long now) {
    sourceBusyUntil = now + SOURCE_BUSY_NANOS;
  }

  private synchronized boolean givesWay(long now) {
    return sharePercent < 100 && (isBusy(now) || now - sourceBusyUntil < 0);
  }

  /** How much is to be copied before the next sync and rest. */
  long burstBytes(long now) {
    return Math.min(givesWay(now) ? BURST_IN_USE : BURST_AT_REST, bytesPerSecond / BURSTS_A_SECOND);
  }

  /**
   * How long to do nothing behind a burst.
   *
   * @param begun when that was
   */
  synchronized Duration restAfter(long bytes, long begun, long now) {
    freeAt = (freeAt - begun > 0 ? freeAt : begun) + (long) (1e9 * bytes / bytesPerSecond);
    long worked = Math.min(now - begun, LONGEST_WORK);
    long forClients = givesWay(now) ? worked * (100 - sharePercent) / sharePercent : 0;
    return Duration.ofNanos(Math.max(forClients, freeAt - now));
  }
}
