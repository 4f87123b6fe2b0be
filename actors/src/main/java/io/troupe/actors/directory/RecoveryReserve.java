package io.troupe.actors.directory;

/**
 * The space that an OSD keeps from clients for recovery. It is not part of the reported free space.
 */
public final class RecoveryReserve {
  /** Four segments of the default size. */
  private static final long MAX_BYTES = 1L << 30;

  private static final int DISK_DIVISOR = 32;

  private RecoveryReserve() {}

  public static long bytes(long capacityBytes) {
    return Math.min(MAX_BYTES, capacityBytes / DISK_DIVISOR);
  }

  /**
   * Returns the part that a repair may count on. The OSD grants a quarter more, since sets grow.
   */
  public static long plannableBytes(long capacityBytes) {
    return bytes(capacityBytes) / 2;
  }
}
