package io.troupe.lsm.tool;

import io.troupe.lsm.version.LsmTreeVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The actions that repair a store. Pure.
 *
 * @param base the tables to keep, on their levels, and the index names
 * @param rewrites corrupt tables to rewrite from their readable parts
 * @param merges groups of tables to merge
 * @param log the frames to convert to tables that replace the log; empty if the log is kept
 * @param replaced the files to remove
 * @param firstFile the first unused file number
 * @param nextSegment the first segment that the next open creates if the log is replaced
 * @param losses the unrecoverable data
 * @param steps a description of each step
 * @param notes warnings about undetectable losses
 */
record StoreRepairPlan(
    LsmTreeVersion base,
    List<Rewrite> rewrites,
    List<Merge> merges,
    Optional<LogConversion> log,
    Set<String> replaced,
    long firstFile,
    long nextSegment,
    List<Loss> losses,
    List<String> steps,
    List<String> notes) {

  StoreRepairPlan withLoss(Loss loss) {
    List<Loss> all = new ArrayList<>(losses);
    all.add(loss);
    return new StoreRepairPlan(
        base, rewrites, merges, log, replaced, firstFile, nextSegment, all, steps, notes);
  }

  StoreRepairPlan withReplacedFile(String file) {
    Set<String> all = new TreeSet<>(replaced);
    all.add(file);
    return new StoreRepairPlan(
        base, rewrites, merges, log, all, firstFile, nextSegment, losses, steps, notes);
  }

  /** Rewrites a table into a level; -1 if the result is only a merge input. */
  record Rewrite(long number, int index, int level) {}

  /** Merges tables of an index into the last level. */
  record Merge(int index, List<Long> tables) {}

  /**
   * Converts log frames to tables.
   *
   * @param flushedByIndex per index, the sequence number up to which its operations are already in
   *     tables
   * @param defaultFlushed that sequence number for all other indices
   */
  record LogConversion(
      WalSalvagePlan frames, Map<Integer, Long> flushedByIndex, long defaultFlushed) {
    boolean isNew(int index, long sequence) {
      return sequence > flushedByIndex.getOrDefault(index, defaultFlushed);
    }
  }
}
