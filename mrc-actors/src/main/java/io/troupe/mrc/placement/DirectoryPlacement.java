package io.troupe.mrc.placement;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;

/**
 * Chooses the partition of a new directory, where the files made in it will be, too. Pure: the same
 * arguments, the same choice.
 */
public interface DirectoryPlacement {
  /** All in one partition. */
  DirectoryPlacement WITH_PARENT = (depth, parent, name) -> PartitionId.numberOf(parent);

  /**
   * The number of the partition.
   *
   * @param depth how deep the parent lies: 0 for the root, 1 for those in it, 2 for all others
   */
  int place(int depth, long parent, Name name);

  /** How many the volume has. */
  default int partitions() {
    return 1;
  }

  /** Whether one that is made so deep may come into another partition than its parent. */
  default boolean spreads(int depth) {
    return !equals(WITH_PARENT);
  }
}
