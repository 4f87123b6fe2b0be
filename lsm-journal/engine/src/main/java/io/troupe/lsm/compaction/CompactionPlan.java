package io.troupe.lsm.compaction;

import io.troupe.lsm.version.SstableKeyRange;
import io.troupe.lsm.version.SstableMetadata;
import java.util.ArrayList;
import java.util.List;

/**
 * A planned compaction.
 *
 * @param kind the action
 * @param index id of the index
 * @param level the level of the upper tables
 * @param outputLevel the level of the result; equal to level if only tombstones are purged
 * @param upper the input tables from level
 * @param lower the tables of the output level that overlap them
 */
public record CompactionPlan(
    Kind kind,
    int index,
    int level,
    int outputLevel,
    List<SstableMetadata> upper,
    List<SstableMetadata> lower) {

  /** The action applied to the input tables. */
  public enum Kind {
    /** Merges the inputs into new tables of the output level. */
    MERGE,
    /**
     * Moves the upper tables without rewriting them (a trivial move). There are no lower tables.
     */
    MOVE,
    /** Drops the upper tables, which range tombstones cover entirely. There are no lower tables. */
    DROP
  }

  /** Returns the upper and lower tables. */
  public List<SstableMetadata> inputs() {
    List<SstableMetadata> inputs = new ArrayList<>(upper);
    inputs.addAll(lower);
    return inputs;
  }

  /** Returns the key range of all inputs. */
  public SstableKeyRange span() {
    return SstableKeyRange.around(inputs());
  }

  /** Returns the total size of the inputs. */
  public long bytes() {
    long bytes = 0;
    for (SstableMetadata table : upper) {
      bytes += table.bytes();
    }
    for (SstableMetadata table : lower) {
      bytes += table.bytes();
    }
    return bytes;
  }
}
