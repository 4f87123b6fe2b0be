package io.troupe.lsm.compaction;

import io.troupe.lsm.version.SstableMetadata;
import java.util.List;

/**
 * Chooses the boundaries between the output tables of one compaction. Query keys in ascending
 * order. Does no I/O.
 *
 * <p>A table ends at the target size; at a grandparent boundary once it has half that size, which
 * reduces overlap in later compactions; or when it overlaps so many grandparents that compacting it
 * would be slow.
 */
public final class CompactionOutputSplitter {

  /** Maximum grandparent overlap of an output table, in full-sized tables. */
  static final int MAX_OVERLAP_TABLES = 10;

  private final List<SstableMetadata> grandparents;
  private final long tableBytes;
  private int at;
  private long overlap;

  /**
   * Creates the policy for one compaction.
   *
   * @param grandparents tables of the level below the output, in key order
   */
  public CompactionOutputSplitter(List<SstableMetadata> grandparents, long tableBytes) {
    this.grandparents = grandparents;
    this.tableBytes = tableBytes;
  }

  /** Returns a policy that writes everything into one table. */
  public static CompactionOutputSplitter none() {
    return new CompactionOutputSplitter(List.of(), Long.MAX_VALUE);
  }

  /**
   * Whether the current table, of size {@code bytes} (0 if none is open), should end before a key.
   * The key is the first {@code length} bytes of the array and exceeds all keys in the table.
   */
  public boolean before(byte[] key, int length, long bytes) {
    boolean crossed = false;
    while (at < grandparents.size() && grandparents.get(at).endsBefore(key, length)) {
      overlap += grandparents.get(at).bytes();
      at++;
      crossed = true;
    }
    boolean shouldSplit =
        bytes > 0
            && (bytes >= tableBytes
                || (crossed && bytes >= tableBytes / 2)
                || overlap / MAX_OVERLAP_TABLES > tableBytes);
    if (shouldSplit || bytes == 0) {
      overlap = 0;
    }
    return shouldSplit;
  }
}
