package io.troupe.lsm.compaction;

import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableKeyRange;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.util.List;

/**
 * Checks whether lower levels of a version may contain a key; if not, its tombstone can be dropped.
 * Query keys in ascending order. Not thread-safe.
 */
public final class LowerLevelKeyProbe {

  /** A membership test more precise than a table's key range, such as its Bloom filter. */
  public interface Filter {
    /** Whether a table may contain the key in the first {@code length} bytes of the array. */
    boolean mayHave(long table, byte[] key, int length) throws IOException;
  }

  private final LsmTreeVersion version;
  private final int index;
  private final int below;
  private final Filter filter;
  private final int[] at = new int[LsmTreeVersion.LEVELS];

  /**
   * Creates a checker.
   *
   * @param below only levels deeper than this one are searched; -1 for all
   */
  public LowerLevelKeyProbe(LsmTreeVersion version, int index, int below, Filter filter) {
    this.version = version;
    this.index = index;
    this.below = below;
    this.filter = filter;
  }

  /** Whether a lower level may contain the key in the first {@code length} bytes of the array. */
  boolean mayHave(byte[] key, int length) throws IOException {
    for (int level = below + 1; level < LsmTreeVersion.LEVELS; level++) {
      List<SstableMetadata> tables = version.level(index, level);
      if (level == 0) {
        for (SstableMetadata table : tables) {
          if (table.covers(key, length) && filter.mayHave(table.number(), key, length)) {
            return true;
          }
        }
        continue;
      }
      while (at[level] < tables.size() && tables.get(at[level]).endsBefore(key, length)) {
        at[level]++;
      }
      if (at[level] < tables.size()) {
        SstableMetadata table = tables.get(at[level]);
        if (table.covers(key, length) && filter.mayHave(table.number(), key, length)) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Whether a lower level overlaps the range from {@code from}, inclusive, to {@code to},
   * exclusive.
   */
  boolean overlaps(byte[] from, byte[] to) {
    var span = new SstableKeyRange(from, to, true);
    for (int level = below + 1; level < LsmTreeVersion.LEVELS; level++) {
      if (!version.overlapping(index, level, span).isEmpty()) {
        return true;
      }
    }
    return false;
  }
}
