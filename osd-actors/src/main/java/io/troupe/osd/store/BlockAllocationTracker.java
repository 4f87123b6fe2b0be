package io.troupe.osd.store;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks how many blocks a store has allocated, and which may still enter its index. Thread-safe.
 */
public final class BlockAllocationTracker {
  private final SegmentBlockAllocator segmentAllocator;
  private final ReferencedBlockIndex index;

  /** For each file with uncommitted changes, a location at or below all of its new blocks. */
  private final Map<FileDataHandle, Long> uncommitted = new ConcurrentHashMap<>();

  /** The referenced bytes of segments that this store has not counted. */
  private volatile long uncountedBytes;

  BlockAllocationTracker(
      SegmentBlockAllocator segmentAllocator, ReferencedBlockIndex index, long uncountedBytes) {
    this.segmentAllocator = segmentAllocator;
    this.index = index;
    this.uncountedBytes = uncountedBytes;
  }

  /** Must precede any allocation for the file. */
  void pin(FileDataHandle file) {
    uncommitted.put(file, end());
  }

  void committedBelow(FileDataHandle file, long location) {
    uncommitted.replace(file, location);
  }

  void release(FileDataHandle file) {
    uncommitted.remove(file);
  }

  /** No block is allocated below this location any more. */
  public long end() {
    return segmentAllocator.end();
  }

  /** Returns the space that is left for allocations. */
  public long freeBytes() throws IOException {
    return segmentAllocator.freeBytes();
  }

  /** Makes further allocations go to a new segment. */
  public void sealSegment() throws IOException {
    try {
      segmentAllocator.seal();
    } catch (ObjectStoreException e) {
      throw new IOException(e.detail(), e);
    }
  }

  /** See {@link ReplicaHealingCheckpoint#settled}. */
  public long settled() {
    long settled = end(); // read first: a file that is pinned afterwards allocates above it
    for (long location : uncommitted.values()) {
      settled = Math.min(settled, location);
    }
    return settled;
  }

  /** The size of all referenced blocks; too low while the store counts them. */
  public long bytes() {
    return Math.max(0, uncountedBytes + countedBytes());
  }

  /**
   * Corrects the inherited size, which lacks the last changes of the previous master.
   *
   * @param settled the count may lack the blocks from this location on, whose commits came later
   */
  public void correctBytes(long counted, long settled) {
    long least = counted - countedBytes();
    long later = segmentAllocator.blocksAllocatedFrom(settled) * BlockMap.BLOCK_BYTES;
    uncountedBytes = Math.clamp(uncountedBytes, least, least + later);
  }

  private long countedBytes() {
    return (segmentAllocator.liveBlocks() + segmentAllocator.missingBlocks())
        * BlockMap.BLOCK_BYTES;
  }

  /** Commits a checkpoint, even on a full disk. */
  public CompletionStage<Long> publish(ReplicaHealingCheckpoint checkpoint) {
    return index.commit(checkpoint);
  }
}
