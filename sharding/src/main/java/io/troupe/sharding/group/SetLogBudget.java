package io.troupe.sharding.group;

/** Divides the space for applied log entries among the replica sets of an OSD. */
final class SetLogBudget {
  /** This many sets keep as much as any other group. */
  private static final int FEW_SETS = 8;

  private static final long TOTAL_BYTES = 512L << 20;
  private static final int DISK_DIVISOR = 8;

  /** With less, a member that is a few entries behind would need a snapshot. */
  private static final long MIN_BYTES = 1 << 20;

  private SetLogBudget() {}

  /** Returns the limit of each log. A disk size of 0 is unknown. */
  static long bytesPerSet(int sets, long diskBytes) {
    long total = diskBytes == 0 ? TOTAL_BYTES : Math.min(TOTAL_BYTES, diskBytes / DISK_DIVISOR);
    return sets <= FEW_SETS ? Long.MAX_VALUE : Math.max(MIN_BYTES, total / sets);
  }
}
