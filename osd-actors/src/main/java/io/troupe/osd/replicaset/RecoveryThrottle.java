package io.troupe.osd.replicaset;

import io.troupe.osd.store.DiskActivityMonitor;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Throttles the recovery of all sets of an OSD. Blocks are fetched in bursts, and each burst is
 * synced. A client's sync waits for everything queued on the disk, so under client load the bursts
 * are short, with pauses that grow with the load. Thread-safe; times come from {@link
 * System#nanoTime}.
 */
public final class RecoveryThrottle {
  /** A few milliseconds of disk time. */
  static final long MIN_BURST_BYTES = 2L << 20;

  /** Under client load. A shorter burst would spend most of a hard disk's time on its syncs. */
  private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /**
   * From this many client operations a second on, recovery takes only its share. It is well below a
   * hard disk's limit, so that a client that recovery slows down gains time with each sample.
   */
  private static final double FULL_LOAD_PER_SECOND = 32;

  /** From another site, a burst must last several round trips to fill the link. */
  private static final int REMOTE_BURST_FACTOR = 4;

  /**
   * The time of a burst from another site is spent on the link. Its disk time is estimated with
   * this speed.
   */
  private static final long DISK_BYTES_PER_SECOND = 200L << 20;

  /** Large enough to make the cost of the sync negligible. */
  static final long IDLE_BURST_BYTES = 64L << 20;

  /** Keeps a low rate limit accurate within one second. */
  private static final int MIN_BURSTS_PER_SECOND = 4;

  /** A longer burst has waited for an unreachable member, and did not use the disk. */
  private static final long MAX_CHARGED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long SOURCE_BUSY_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final long bytesPerSecond;
  private final int sharePercent;
  private final DiskActivityMonitor diskActivityMonitor;
  private final DiskActivityMonitor servedMonitor;

  /** When the data fetched so far would have been transferred at the rate limit. */
  private long freeAt;

  private long sourceBusyUntil;
  private volatile long busyBurstBytes = MIN_BURST_BYTES;

  // Separate, or each short step of coding would wait for a whole burst of healing.
  private final TimeShare healing;
  private final TimeShare coding;

  /** Divides the disk's time between the clients and one kind of work of all sets. */
  private final class TimeShare {
    private long paidAt;

    TimeShare(long now) {
      paidAt = now;
    }

    /** Returns the pause. A set that has waited for a stalled peer bears most of that alone. */
    long charge(long worked, double load, long now) {
      double clientPercent = load * (100 - sharePercent);
      if (clientPercent == 0) {
        return 0;
      }
      double pauseFactor = clientPercent / (100 - clientPercent);
      long shared = Math.min(worked, 2 * BURST_NANOS);
      paidAt = now + Math.max(0, paidAt + shared - now) + (long) (shared * pauseFactor);
      return Math.max(paidAt - now, (long) (worked * pauseFactor));
    }
  }

  /**
   * Creates a throttle.
   *
   * @param sharePercent share of the time that recovery may take while clients keep the OSD busy
   * @param clientOperations counts the client operations so far
   */
  public RecoveryThrottle(
      long bytesPerSecond, int sharePercent, LongSupplier clientOperations, long now) {
    this(bytesPerSecond, sharePercent, clientOperations, clientOperations, now);
  }

  /**
   * Creates a throttle that also paces coding.
   *
   * @param servedRequests counts only the requests that clients have sent to this OSD. The other
   *     count may include the coder's own commits
   */
  public RecoveryThrottle(
      long bytesPerSecond,
      int sharePercent,
      LongSupplier clientOperations,
      LongSupplier servedRequests,
      long now) {
    this.servedMonitor =
        new DiskActivityMonitor(servedRequests, TimeUnit.NANOSECONDS.toMillis(now));
    this.bytesPerSecond = bytesPerSecond;
    this.sharePercent = sharePercent;
    this.diskActivityMonitor =
        new DiskActivityMonitor(clientOperations, TimeUnit.NANOSECONDS.toMillis(now));
    this.healing = new TimeShare(now);
    this.coding = new TimeShare(now);
    this.freeAt = now;
    this.sourceBusyUntil = now;
  }

  /** Returns a throttle that never pauses. */
  public static RecoveryThrottle unbounded() {
    return new RecoveryThrottle(Long.MAX_VALUE, 100, () -> 0, System.nanoTime());
  }

  /** Whether clients use this OSD so much that those who read from it should yield. */
  boolean isBusy(long now) {
    return load(diskActivityMonitor, now) >= 0.5;
  }

  /** From 0 for an idle disk to 1. */
  private static double load(DiskActivityMonitor monitor, long now) {
    return Math.min(
        1, monitor.operationsPerSecond(TimeUnit.NANOSECONDS.toMillis(now)) / FULL_LOAD_PER_SECOND);
  }

  /** Clients use an OSD that this one reads from. It counts like local use for a few seconds. */
  synchronized void sourceIsBusy(long now) {
    sourceBusyUntil = now + SOURCE_BUSY_NANOS;
  }

  private synchronized double clientLoad(long now) {
    return Math.max(load(diskActivityMonitor, now), now - sourceBusyUntil < 0 ? 1 : 0);
  }

  /** Returns how many bytes to fetch before the next sync and pause. */
  long burstBytes(long now) {
    return Math.min(
        sharePercent < 100 && clientLoad(now) > 0 ? busyBurstBytes : IDLE_BURST_BYTES,
        bytesPerSecond / MIN_BURSTS_PER_SECOND);
  }

  /**
   * Returns the pause after a burst.
   *
   * @param startedAt when the burst started
   */
  Duration pauseAfter(long bytes, long startedAt, long now) {
    if (bytes >= MIN_BURST_BYTES) {
      long fitting = bytes * BURST_NANOS / Math.max(1, now - startedAt);
      busyBurstBytes = Math.clamp(fitting, MIN_BURST_BYTES, IDLE_BURST_BYTES);
    }
    return pause(bytes, startedAt, now, healing, clientLoad(now), MAX_CHARGED_NANOS);
  }

  /** As {@link #burstBytes}, for blocks from another site. */
  long remoteBurstBytes(long now) {
    return Math.max(
        burstBytes(now),
        Math.min(REMOTE_BURST_FACTOR * MIN_BURST_BYTES, bytesPerSecond / MIN_BURSTS_PER_SECOND));
  }

  /**
   * As {@link #pauseAfter}, for blocks from another site. Otherwise a busy set would heal at a
   * fraction of the link's speed, and never catch up.
   */
  Duration pauseAfterRemote(long bytes, long startedAt, long now) {
    return pause(
        bytes,
        startedAt,
        now,
        healing,
        clientLoad(now),
        Math.min(MAX_CHARGED_NANOS, (long) (1e9 * bytes / DISK_BYTES_PER_SECOND)));
  }

  /** Returns the pause after a step of coding or of rebuilding shards. */
  Duration pauseAfterCoding(long bytes, long startedAt, long now) {
    return pause(bytes, startedAt, now, coding, load(servedMonitor, now), MAX_CHARGED_NANOS);
  }

  /** Applies only the rate limit, because the clients need the space that coding frees. */
  Duration pauseAfterUrgentCoding(long bytes, long startedAt, long now) {
    return pause(bytes, startedAt, now, coding, 0, 0);
  }

  private synchronized Duration pause(
      long bytes, long startedAt, long now, TimeShare share, double load, long maxChargedNanos) {
    freeAt = (freeAt - startedAt > 0 ? freeAt : startedAt) + (long) (1e9 * bytes / bytesPerSecond);
    long worked = Math.min(now - startedAt, maxChargedNanos);
    long forClients = bytes == 0 ? 0 : share.charge(worked, load, now);
    return Duration.ofNanos(Math.max(forClients, freeAt - now));
  }
}
