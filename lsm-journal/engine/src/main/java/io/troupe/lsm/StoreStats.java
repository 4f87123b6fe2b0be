package io.troupe.lsm;

import java.util.List;

/**
 * A store's current gauges, and its counters since it was opened. Collecting them takes a few
 * microseconds.
 *
 * @param lastSequence sequence number of the newest visible commit, or 0
 * @param commits batches committed
 * @param groups log writes; commits / groups is the mean group size
 * @param syncs log syncs for groups
 * @param queuedBytes bytes in the commit queue
 * @param walBytes bytes written to the log
 * @param flushedBytes table bytes written by flushes
 * @param compactionReadBytes table bytes read by compactions
 * @param compactionWrittenBytes table bytes written by compactions
 * @param memtableBytes unflushed bytes in memtables
 * @param frozenMemtables memtables awaiting a flush
 * @param maxLevel0 highest number of level-0 tables in any index
 * @param tables number of tables
 * @param tableBytes total size of the tables
 * @param blockCacheBytes bytes in the block cache
 * @param freeBytes free disk space at the last check
 * @param pendingCompactionBytes estimated bytes to compact until every level meets its target
 * @param snapshots number of open snapshots
 * @param oldestSnapshot sequence number of the oldest snapshot, or lastSequence if there is none
 * @param oldestSnapshotNanos age of the oldest snapshot, or 0
 * @param levels the non-empty levels in ascending order
 * @param cacheHits block cache hits
 * @param cacheMisses block cache misses
 * @param stallNanos total time that writes were delayed for background work
 * @param walSegments log segments that recovery would replay
 * @param conflicts batches rejected by a failed precondition
 */
public record StoreStats(
    long lastSequence,
    long commits,
    long groups,
    long syncs,
    long queuedBytes,
    long walBytes,
    long flushedBytes,
    long compactionReadBytes,
    long compactionWrittenBytes,
    long memtableBytes,
    int frozenMemtables,
    int maxLevel0,
    int tables,
    long tableBytes,
    long blockCacheBytes,
    long freeBytes,
    long pendingCompactionBytes,
    int snapshots,
    long oldestSnapshot,
    long oldestSnapshotNanos,
    List<LevelStats> levels,
    long cacheHits,
    long cacheMisses,
    long stallNanos,
    long walSegments,
    long conflicts) {

  /**
   * The tables of one level, across all indices.
   *
   * @param level 0 for flush output, higher for compaction output
   * @param tables number of tables
   * @param bytes their total size
   */
  public record LevelStats(int level, int tables, long bytes) {}

  /** Returns the bytes written to disk per byte logged, or 1 if nothing was logged. */
  public double writeAmplification() {
    return walBytes == 0
        ? 1
        : (double) (walBytes + flushedBytes + compactionWrittenBytes) / walBytes;
  }
}
