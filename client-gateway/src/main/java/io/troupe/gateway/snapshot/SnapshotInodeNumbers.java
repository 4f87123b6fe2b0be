package io.troupe.gateway.snapshot;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.actors.snapshot.SnapshotInfo;

/**
 * The inode numbers under which a client shows snapshots. They never leave the client. A volume has
 * at most 64 partitions, so the highest ten bits of its own numbers are zero.
 *
 * <pre>
 *   | slot (10 bits) | inode number in the volume (54 bits) |
 * </pre>
 *
 * The slot is 0 for a live inode, {@link SnapshotInfo#slotOf} for an inode in a snapshot, and 1023
 * for the {@code .snapshots} of a live directory. Numbers can be negative.
 */
public final class SnapshotInodeNumbers {
  /** The default name under which each live directory shows its snapshots. */
  public static final Name DIRECTORY_NAME = Name.of(SnapshotDirectoryNames.DEFAULT);

  private static final int INODE_BITS = 54;
  private static final int DIRECTORY_SLOT = SnapshotInfo.SLOTS + 1;

  private SnapshotInodeNumbers() {}

  /** Whether the inode is neither in a snapshot nor a {@code .snapshots} directory. */
  public static boolean isLive(long inode) {
    return slot(inode) == 0;
  }

  public static boolean isSnapshotsDirectory(long inode) {
    return slot(inode) == DIRECTORY_SLOT;
  }

  public static boolean isInSnapshot(long inode) {
    return !isLive(inode) && !isSnapshotsDirectory(inode);
  }

  /**
   * Returns the number that the servers know. For {@code DIR/.snapshots} it is that of {@code DIR}.
   */
  public static long inVolume(long inode) {
    return inode & ((1L << INODE_BITS) - 1);
  }

  public static long inSnapshot(int snapshot, long inode) {
    return (long) SnapshotInfo.slotOf(snapshot) << INODE_BITS | inode;
  }

  public static long snapshotsDirectoryOf(long directory) {
    return (long) DIRECTORY_SLOT << INODE_BITS | directory;
  }

  static int slot(long inode) {
    return (int) (inode >>> INODE_BITS);
  }

  /** Returns the attributes under another inode number. */
  public static Attributes renumber(Attributes a, long inode) {
    return new Attributes(
        inode,
        a.mode(),
        a.nlink(),
        a.uid(),
        a.gid(),
        a.rdev(),
        a.sizeBytes(),
        a.truncateEpoch(),
        a.atime(),
        a.mtime(),
        a.ctime(),
        a.btime(),
        a.trees());
  }
}
