package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import java.io.IOException;

/**
 * Refuses data writes that would use the disk's reserve, which is kept for index commits, truncates
 * and deletes. It queries the free space rarely, and subtracts the bytes claimed in between.
 */
public final class OsdDiskReserveGuard {
  private static final long REFRESH_NANOS = 100_000_000;
  private static final long REFRESH_BYTES = 16L << 20;

  private final SegmentDisk disk;
  private final long reserveBytes;
  private long free;
  private long claimed;
  private long refreshedAt;
  private boolean known;

  /**
   * Creates the guard of a disk.
   *
   * @param maxReserveBytes the reserve, which is capped at a sixth of the disk
   */
  public OsdDiskReserveGuard(SegmentDisk disk, long maxReserveBytes) throws IOException {
    this.disk = disk;
    this.reserveBytes = Math.min(maxReserveBytes, disk.totalBytes() / 6);
  }

  /**
   * Claims space for data that is about to be written.
   *
   * @throws ObjectStoreException ENOSPC if it does not fit, or EIO if the free space is unknown
   */
  public synchronized void claim(long bytes) throws ObjectStoreException {
    long now = System.nanoTime();
    if (!known
        || now - refreshedAt > REFRESH_NANOS
        || claimed > REFRESH_BYTES
        || free - claimed - bytes < reserveBytes) {
      try {
        free = disk.freeBytes();
      } catch (IOException e) {
        throw new ObjectStoreException(
            Errno.EIO, "cannot determine the free space: " + e.getMessage(), e);
      }
      claimed = 0;
      refreshedAt = now;
      known = true;
    }
    if (free - claimed - bytes < reserveBytes) {
      throw new ObjectStoreException(Errno.ENOSPC, "the OSD's disk is full");
    }
    claimed += bytes;
  }

  synchronized void changed() {
    known = false;
  }

  long capacityBytes() throws IOException {
    return disk.totalBytes();
  }

  /** Returns the space that is still available for data. */
  long freeBytes() throws IOException {
    return Math.max(0, disk.freeBytes() - reserveBytes);
  }
}
