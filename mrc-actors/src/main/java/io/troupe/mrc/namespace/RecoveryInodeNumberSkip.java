package io.troupe.mrc.namespace;

/**
 * Skips the inode numbers that lost replicas may have assigned without the survivor. OSDs can hold
 * objects under those numbers, which would otherwise appear in new files.
 */
public final class RecoveryInodeNumberSkip {
  /** Enough for 60,000 restarts that the survivor missed, and for 1,000 recoveries. */
  private static final long SERIALS = PartitionLifecycle.SKIPPED_SERIALS << 16;

  private RecoveryInodeNumberSkip() {}

  /** Returns a value of {@link MetadataTableId#HEAD} whose next inode number follows the gap. */
  public static byte[] skip(byte[] stored) {
    MetadataPartitionHeader head = MetadataPartitionHeader.decode(stored);
    return head.skipSerials(SERIALS, head.mayLoseCommits()).encode();
  }
}
