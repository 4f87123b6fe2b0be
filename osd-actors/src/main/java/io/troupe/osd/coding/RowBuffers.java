package io.troupe.osd.coding;

import io.troupe.actors.fs.ErasureCode;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A ring of buffers for the rows that a job has in flight. They are allocated on first use. Not
 * thread-safe.
 */
final class RowBuffers {
  static final int ROWS = 4;

  private final int shards;
  private final Map<Integer, List<MemorySegment>> ring = new HashMap<>();

  RowBuffers(ErasureCode code) {
    this.shards = code.shards();
  }

  /** Returns a buffer of at least that size for each shard, for the row at that offset. */
  List<MemorySegment> at(long offset, int bytes) {
    return ring.compute(
        (int) (offset / Stripe.ROW % ROWS),
        (slot, row) ->
            row != null && row.getFirst().byteSize() >= bytes
                ? row
                : Stream.generate(() -> ShardBufferPool.allocate(bytes)).limit(shards).toList());
  }

  /** Leaves the memory to the garbage collector. Requests of an abandoned job may still use it. */
  void release() {
    ring.clear();
  }

  boolean isEmpty() {
    return ring.isEmpty();
  }
}
