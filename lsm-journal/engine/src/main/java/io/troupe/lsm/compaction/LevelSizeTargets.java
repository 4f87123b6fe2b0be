package io.troupe.lsm.compaction;

import io.troupe.lsm.version.LsmTreeVersion;

/**
 * Computes the target size of each level of an index. Pure.
 *
 * <p>Targets are derived bottom-up. The last level holds nearly all data and each level above it a
 * tenth of the next, so obsolete data is at most a ninth of the total. Level 0 is compacted into
 * the <em>base level</em>, the deepest one whose target is at most {@link #BASE_BATCHES} times a
 * level-0 compaction. The levels in between stay empty, because using them would cost as many
 * rewrites as it saves.
 */
public final class LevelSizeTargets {

  /** How much larger each level is than the one above. */
  static final int FANOUT = 10;

  /** Maximum size of the base level, in level-0 compactions. */
  static final int BASE_BATCHES = 5;

  private static final int BOTTOM = LsmTreeVersion.LEVELS - 1;

  private final long[] targets = new long[LsmTreeVersion.LEVELS];
  private final int base;

  /**
   * Computes the targets.
   *
   * @param batchBytes the input size of one level-0 compaction
   */
  LevelSizeTargets(LsmTreeVersion version, int index, long batchBytes) {
    long largest = batchBytes;
    int first = BOTTOM;
    for (int level = BOTTOM; level > 0; level--) {
      largest = Math.max(largest, version.bytes(index, level));
      first = version.level(index, level).isEmpty() ? first : level;
    }
    long target = largest;
    int wanted = 1;
    for (int level = BOTTOM; level > 0; level--) {
      targets[level] = Math.max(1, target);
      if (wanted == 1 && target <= BASE_BATCHES * batchBytes) {
        wanted = level;
      }
      target /= FANOUT;
    }
    // Never skip a non-empty level: data from level 0 is newer than its tables.
    base = Math.min(first, wanted);
  }

  /** The level that level 0 is merged into. */
  public int base() {
    return base;
  }

  /** Returns the size above which a level needs compaction. The last level is unbounded. */
  public long target(int level) {
    return level == BOTTOM ? Long.MAX_VALUE : targets[level];
  }
}
