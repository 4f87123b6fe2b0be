package io.troupe.mrc.placement;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import java.util.Arrays;
import java.util.OptionalInt;

/**
 * Spreads the directories of the top levels over the partitions by a hash of parent and name.
 * Deeper directories stay with their parent, so that work within a subtree involves one partition.
 *
 * @param partitions the volume's partition count
 * @param levels 0..{@value #MAX_LEVELS}: how many levels below the root are spread
 */
public record HashedDirectoryPlacement(int partitions, int levels) implements DirectoryPlacement {
  /** A partition cannot determine the depth of deeper directories. */
  public static final int MAX_LEVELS = 2;

  public HashedDirectoryPlacement {
    if (partitions < 1 || levels < 0 || levels > MAX_LEVELS) {
      throw new IllegalArgumentException(
          "the directory levels to spread over partitions must be 0 to "
              + MAX_LEVELS
              + ", not "
              + levels);
    }
  }

  @Override
  public boolean spreads(int depth) {
    return depth < levels && partitions > 1;
  }

  @Override
  public int place(int depth, long parent, Name name) {
    OptionalInt named = LostAndFoundNames.partitionOf(name);
    if (named.isPresent() && named.getAsInt() < partitions) {
      return named.getAsInt();
    }
    if (!spreads(depth)) {
      return PartitionId.numberOf(parent);
    }
    long h = parent * 0x9e3779b97f4a7c15L + Arrays.hashCode(name.bytes());
    h = (h ^ (h >>> 33)) * 0xff51afd7ed558ccdL;
    return (int) Long.remainderUnsigned(h ^ (h >>> 33), partitions);
  }

  @Override
  public DirectoryPlacement over(int count) {
    return count == partitions ? this : new HashedDirectoryPlacement(count, levels);
  }
}
