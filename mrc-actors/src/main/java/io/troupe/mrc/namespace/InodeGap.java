package io.troupe.mrc.namespace;

/**
 * Skips the inode numbers that lost replicas may have assigned without the survivor. OSDs can hold
 * objects under those numbers, which would otherwise appear in new files.
 */
public final class InodeGap {
  /** Enough for 60,000 restarts that the survivor missed, and for 1,000 recoveries. */
  private static final long SERIALS = VolumeLife.PASSED_SERIALS << 16;

  private InodeGap() {}

  /** Returns a value of {@link Table#HEAD} whose next inode number follows the gap. */
  public static byte[] skip(byte[] stored) {
    Head head = Head.decode(stored);
    return head.serialsPassed(SERIALS, head.mayLose()).encode();
  }
}
