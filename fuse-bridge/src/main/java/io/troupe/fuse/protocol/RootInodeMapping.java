package io.troupe.fuse.protocol;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;

/**
 * Maps inode numbers to the kernel's node ids. They are equal, except for the root of a mount with
 * {@link #TWO} root inodes.
 *
 * <p>Linux creates the first root before ACL support is negotiated, and then requests its ACL on
 * every path lookup by any user but the owner, which makes stat(2) ten times slower. So the
 * superuser mounts on a temporary directory, and bind-mounts a second root on the mount point.
 */
public enum RootInodeMapping {
  ONE,
  TWO;

  /** The name of the second root within the first; {@code findmnt} shows it. */
  public static final String SECOND_NAME = "@";

  /** An unused number, because no partition has an inode 0. */
  private static final long SECOND_ROOT_NODE = 1L << PartitionId.INODE_BITS;

  public static long inodeOf(long node) {
    return node == SECOND_ROOT_NODE ? FileId.ROOT_INODE : node;
  }

  public long nodeOf(long inode) {
    return this == TWO && inode == FileId.ROOT_INODE ? SECOND_ROOT_NODE : inode;
  }
}
