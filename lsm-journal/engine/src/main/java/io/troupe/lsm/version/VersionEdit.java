package io.troupe.lsm.version;

import io.troupe.lsm.Index;
import java.util.List;

/**
 * An atomic change to an {@link LsmTreeVersion}. The three numbers only increase; 0 leaves one
 * unchanged.
 *
 * @param declared new indices
 * @param added tables to add
 * @param removed tables to remove
 * @param flushedSequence all batches up to this one are in tables
 * @param walFrom the first log segment that recovery needs
 * @param nextFile the next unused file number
 */
public record VersionEdit(
    List<Index> declared,
    List<Added> added,
    List<Removed> removed,
    long flushedSequence,
    long walFrom,
    long nextFile) {

  /** Adds a table to a level. */
  public record Added(int level, SstableMetadata table) {}

  /** Removes a table from a level of an index. */
  public record Removed(int index, int level, long number) {}
}
