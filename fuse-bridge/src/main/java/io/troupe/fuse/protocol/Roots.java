package io.troupe.fuse.protocol;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;

/**
 * The kernel's numbers of inodes: the same as ours, but for the root of a mount that has a second
 * one. Linux makes the first before it knows that there are access control lists, and asks for that
 * of it at each path of anybody but its owner: a tenth of the speed for stat(2). So root mounts out
 * of sight, and binds a second root to where the mount is wanted.
 */
public enum Roots {
  ONE,
  TWO;

  /** In the first root; {@code findmnt} shows it. */
  public static final String SECOND_NAME = "@";

  /** No partition has an inode 0. */
  private static final long SECOND = 1L << PartitionId.INODE_BITS;

  public static long inodeOf(long node) {
    return node == SECOND ? FileId.ROOT_INODE : node;
  }

  public long nodeOf(long inode) {
    return this == TWO && inode == FileId.ROOT_INODE ? SECOND : inode;
  }
}
