package io.troupe.mrc.placement;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;

/** Chooses the partition of a new directory, and thus of the files in it. Deterministic. */
public interface DirectoryPlacement {
  /** Keeps each directory in its parent's partition. */
  DirectoryPlacement WITH_PARENT = (depth, parent, name) -> PartitionId.numberOf(parent);

  /**
   * Returns the new directory's partition number.
   *
   * @param depth the parent's depth: 0 for the root, 1 for its children, 2 for all others
   */
  int place(int depth, long parent, Name name);

  /** Returns the volume's partition count. */
  default int partitions() {
    return 1;
  }

  /** Whether the subdirectories of a parent at this depth may be placed in other partitions. */
  default boolean spreads(int depth) {
    return !equals(WITH_PARENT);
  }

  /** Returns the same rule for another partition count. */
  default DirectoryPlacement over(int count) {
    return this;
  }

  /** Whether directories at any depth leave their parent's partition, because that is large. */
  default boolean isOverflowing() {
    return false;
  }
}
