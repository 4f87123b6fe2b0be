package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tracks free disk space. Below the low-water mark, batches that add data are rejected. If other
 * programs fill the disk anyway, a zero-filled reserve file is deleted so that background work can
 * still reclaim deleted data. The file is recreated when space returns. Thread-safe.
 */
final class LsmDiskReserveGuard {

  private static final String RESERVE = "reserve";
  private static final int FILL_BYTES = 1 << 20;

  /** Caps the low-water mark at a fraction of the capacity, so that small disks stay usable. */
  private static final int LOW_WATER_DIVISOR = 8;

  /** Ratio of the low-water mark to the size of the reserve file. */
  private static final int RESERVE_DIVISOR = 4;

  /** Maximum age of the cached free space. */
  private static final long STALE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Disk disk;
  private final LongSupplier nanoClock;
  private final long lowWaterBytes;
  private volatile long freeBytes;
  private volatile long checkedAt;
  private boolean reserved;

  LsmDiskReserveGuard(Disk disk, long reserveBytes, LongSupplier nanoClock) throws IOException {
    this.disk = disk;
    this.nanoClock = nanoClock;
    this.lowWaterBytes = Math.min(reserveBytes, disk.totalBytes() / LOW_WATER_DIVISOR);
    this.reserved = disk.list().contains(RESERVE);
    this.freeBytes = disk.freeBytes();
    this.checkedAt = nanoClock.getAsLong();
  }

  /**
   * Whether the free space is at or above the low-water mark.
   *
   * @param pendingBytes bytes in memory that have yet to be flushed
   */
  boolean hasFreeSpace(long pendingBytes) {
    return free() - pendingBytes >= lowWaterBytes;
  }

  /**
   * Like {@link #hasFreeSpace}, but against half the low-water mark, the limit for essential
   * writes.
   */
  boolean hasReserve(long pendingBytes) {
    return free() - pendingBytes >= lowWaterBytes / 2;
  }

  private long free() {
    long now = nanoClock.getAsLong();
    if (now - checkedAt > STALE_NANOS) {
      checkedAt = now;
      try {
        freeBytes = disk.freeBytes();
      } catch (IOException e) {
        freeBytes = 0; // treat unknown free space as a full disk
      }
    }
    return freeBytes;
  }

  long freeBytes() {
    return freeBytes;
  }

  /** Invalidates the cached free space after a large write or deletion. */
  void invalidate() {
    checkedAt = nanoClock.getAsLong() - 2 * STALE_NANOS;
  }

  /** Creates the reserve file if it is missing and space allows. */
  synchronized void reserve() throws IOException {
    long bytes = lowWaterBytes / RESERVE_DIVISOR;
    if (reserved || bytes == 0 || disk.freeBytes() < lowWaterBytes + 2 * bytes) {
      return;
    }
    disk.delete(RESERVE);
    ByteBuffer zeros = NativeMemoryAllocator.buffer((int) Math.min(FILL_BYTES, bytes));
    try (DiskFile file = disk.create(RESERVE)) {
      for (long at = 0; at < bytes; at += zeros.capacity()) {
        zeros.clear();
        file.write(at, zeros);
        file.force(); // sync per chunk: one large sync would delay log syncs
      }
      reserved = true;
    } catch (NoSpaceException e) {
      disk.delete(RESERVE);
    }
    invalidate();
  }

  /** Deletes the reserve file. Returns false if there is none. */
  synchronized boolean release() throws IOException {
    if (!reserved) {
      return false;
    }
    disk.delete(RESERVE);
    reserved = false;
    invalidate();
    return true;
  }

  /** An operation that fails cleanly on a full disk. */
  interface DiskOperation<T> {
    T run() throws IOException;
  }

  /**
   * Runs an operation. If the disk is full and a reserve file exists, deletes it and retries once.
   */
  <T> T retryWithReserve(DiskOperation<T> diskOperation) throws IOException {
    try {
      return diskOperation.run();
    } catch (NoSpaceException e) {
      if (!release()) {
        throw e;
      }
      return diskOperation.run();
    }
  }
}
