package io.troupe.lsm.table;

import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Pools the cursors' read-ahead buffers, because only a garbage collection frees a discarded direct
 * buffer. Thread-safe.
 */
final class ReadAheadBufferPool {

  static final int BUFFER_BYTES = 256 << 10;

  /** More buffers than compactions use concurrently. */
  private static final int MAX_SPARE = 64;

  /** Backoff after a failed allocation, because the JVM takes half a second to report each one. */
  private static final long ALLOCATION_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final LsmNativeMemoryBudget budget;
  private final ArrayDeque<ByteBuffer> spare = new ArrayDeque<>();
  private volatile long backoffUntil = System.nanoTime();

  ReadAheadBufferPool(LsmNativeMemoryBudget budget) {
    this.budget = budget;
    budget.keepsSpare(this::dropIdleBuffers);
  }

  /** Returns the idle buffers' memory to the budget, so that memtables can use it. */
  private void dropIdleBuffers() {
    int given;
    synchronized (this) {
      given = spare.size();
      spare.clear();
    }
    budget.giveBack((long) given * BUFFER_BYTES);
  }

  /** Returns a buffer, or null if memory is short; the cursor then reads block by block. */
  @Nullable ByteBuffer acquire() {
    synchronized (this) {
      ByteBuffer used = spare.poll();
      if (used != null) {
        return used;
      }
    }
    if (backoffUntil - System.nanoTime() > 0 || !budget.tryTake(BUFFER_BYTES)) {
      return null;
    }
    ByteBuffer fresh = null;
    try {
      fresh = NativeMemoryAllocator.bufferAtOnce(BUFFER_BYTES);
    } finally {
      if (fresh == null) {
        budget.giveBack(BUFFER_BYTES);
        backoffUntil = System.nanoTime() + ALLOCATION_BACKOFF_NANOS;
      }
    }
    return fresh;
  }

  /** Takes back a buffer that is no longer in use. */
  void release(ByteBuffer buffer) {
    synchronized (this) {
      if (spare.size() < MAX_SPARE && !budget.isOverdrawn()) {
        spare.push(buffer);
        return;
      }
    }
    budget.giveBack(BUFFER_BYTES);
  }
}
