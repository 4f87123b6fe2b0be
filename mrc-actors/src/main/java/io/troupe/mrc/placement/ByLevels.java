package io.troupe.mrc.placement;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import java.util.Arrays;

/**
 * The directories of the upper levels are spread evenly, by their parent and name; what is below
 * stays with its parent, so that whoever works in one subtree works with one partition.
 *
 * @param partitions of the volume
 * @param levels 0..{@value #MAX_LEVELS}: how many levels below the root are spread
 */
public record ByLevels(int partitions, int levels) implements DirectoryPlacement {
  /** Of a directory that lies deeper, its partition does not know how deep. */
  public static final int MAX_LEVELS = 2;

  public ByLevels {
    if (partitions < 1 || levels < 0 || levels > MAX_LEVELS) {
      throw new IllegalArgumentException(
          "levels to spread must be 0 to " + MAX_LEVELS + ", not " + levels);
    }
  }

  @Override
  public boolean spreads(int depth) {
    return depth < levels && partitions > 1;
  }

  @Override
  public int place(int depth, long parent, Name name) {
    if (!spreads(depth)) {
      return PartitionId.numberOf(parent);
    }
    long h = parent * 0x9e3779b97f4a7c15L + Arrays.hashCode(name.bytes());
    h = (h ^ (h >>> 33)) * 0xff51afd7ed558ccdL;
    return (int) Long.remainderUnsigned(h ^ (h >>> 33), partitions);
  }
}
