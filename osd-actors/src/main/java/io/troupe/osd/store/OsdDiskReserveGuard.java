package io.troupe.osd.store;

import io.troupe.actors.directory.RecoveryReserve;
import io.troupe.actors.errors.Errno;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Refuses data writes that would use the disk's reserve, which is kept for index commits, truncates
 * and deletes. It queries the free space rarely, and subtracts the bytes claimed in between.
 *
 * <p>Above that reserve lies the recovery reserve, so that clients are refused before the work that
 * restores redundancy or frees space.
 */
public final class OsdDiskReserveGuard {
  private static final long REFRESH_NANOS = 100_000_000;
  private static final long REFRESH_BYTES = 16L << 20;

  /** Well below the time for which a client repeats a request. */
  private static final long MAX_WAIT_NANOS = Duration.ofSeconds(10).toNanos();

  /** The purposes of writes, in the order in which a filling disk refuses them. */
  public enum Purpose {
    CLIENT(4),
    /** Copies of writes that a master has accepted, by an older report of this disk's space. */
    REPLICATION(2),
    /** Backfill, repair and new shards. */
    RECOVERY(1),
    /** A shard that replaces one on the same disk, so that the space returns at once. */
    REPLACEMENT(0);

    private final int keptQuarters;

    Purpose(int keptQuarters) {
      this.keptQuarters = keptQuarters;
    }

    /** Returns the part of a recovery reserve that such writes leave free. */
    public long keptBytes(long recoveryReserveBytes) {
      return recoveryReserveBytes / 4 * keptQuarters;
    }
  }

  private final SegmentDisk disk;
  private final long reserveBytes;

  /** The part of this guard's reserve that recovery may use. */
  private final long lendableBytes;

  /** Bounds the use of the reserve on the other replicas, which report none of it. */
  private final long maxLentBytes;

  /** The bytes claimed from the reserve since a claim last fitted without it. */
  private long lentBytes;

  private long free;
  private long claimed;
  private long refreshedAt;
  private boolean known;

  /** When {@link #expectsSpace} was first asked after the last granted claim. */
  private OptionalLong waitingSince = OptionalLong.empty();

  /**
   * Creates the guard of a disk.
   *
   * @param maxReserveBytes the reserve, which is capped at a sixth of the disk. With 0 there is no
   *     recovery reserve either
   */
  public OsdDiskReserveGuard(SegmentDisk disk, long maxReserveBytes, Purpose purpose)
      throws IOException {
    this.disk = disk;
    long capacity = disk.totalBytes();
    long recovery = maxReserveBytes == 0 ? 0 : RecoveryReserve.bytes(capacity);
    this.reserveBytes = Math.min(maxReserveBytes, capacity / 6) + purpose.keptBytes(recovery);
    this.lendableBytes = purpose.keptBytes(recovery) - Purpose.RECOVERY.keptBytes(recovery);
    this.maxLentBytes = recovery / 4;
  }

  /**
   * Claims space for data that is about to be written.
   *
   * @throws ObjectStoreException ENOSPC if it does not fit, or EIO if the free space is unknown
   */
  public void claim(long bytes) throws ObjectStoreException {
    claim(bytes, false);
  }

  /**
   * Like {@link #claim(long)}.
   *
   * @param mayUseReserve whether the data may take up to a quarter of the recovery reserve, even if
   *     replication has used its share
   */
  public synchronized void claim(long bytes, boolean mayUseReserve) throws ObjectStoreException {
    try {
      if (fits(bytes)) {
        claimed += bytes;
        lentBytes = 0;
        waitingSince = OptionalLong.empty();
      } else if (mayUseReserve
          && lentBytes + bytes <= maxLentBytes
          && bytes <= disk.freeBytes() - reserveBytes + lendableBytes) {
        lentBytes += bytes;
      } else {
        throw new ObjectStoreException(Errno.ENOSPC, "the OSD's disk is full");
      }
    } catch (IOException e) {
      throw new ObjectStoreException(
          Errno.EIO, "cannot determine the free space: " + e.getMessage(), e);
    }
  }

  private boolean fits(long bytes) throws IOException {
    long now = System.nanoTime();
    if (!known
        || now - refreshedAt > REFRESH_NANOS
        || claimed > REFRESH_BYTES
        || free - claimed < bytes) {
      free = freeBytes();
      claimed = 0;
      refreshedAt = now;
      known = true;
    }
    return free - claimed >= bytes;
  }

  /** Whether a refused writer should try again, because background work is freeing space. */
  synchronized boolean expectsSpace(long nowNanos) {
    if (!disk.isFreeingSpace()) {
      waitingSince = OptionalLong.empty();
      return false;
    }
    waitingSince = OptionalLong.of(waitingSince.orElse(nowNanos));
    return nowNanos - waitingSince.getAsLong() < MAX_WAIT_NANOS;
  }

  synchronized void changed() {
    known = false;
  }

  long capacityBytes() throws IOException {
    return disk.totalBytes();
  }

  /** Returns the space that is still available for data. */
  public long freeBytes() throws IOException {
    return Math.max(0, Math.min(disk.freeBytes() - reserveBytes, disk.peerFreeBytes()));
  }
}
