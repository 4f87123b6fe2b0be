package io.troupe.lsm.memtable;

import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Recycles the native memory slabs of memtables, because fresh memory costs zeroing and page
 * faults. Thread-safe.
 *
 * <p>A slab is returned only when no view references its memtable. Surplus slabs are left to the
 * garbage collector, so referenced memory is never unmapped: a reader that outlived its view would
 * read wrong bytes rather than crash. With assertions enabled, returned slabs are poisoned to
 * expose such readers.
 */
public final class SlabPool {

  private static final int MAX_SLAB_BYTES = 1 << 20;
  private static final int MIN_SLAB_BYTES = 512;

  /** Enough slabs that the partly filled last ones waste little memory. */
  private static final int SLABS_PER_MEMTABLE = 16;

  private static final int ALIGNMENT = 64; // cache lines
  private static final boolean POISON = SlabPool.class.desiredAssertionStatus();
  private static final byte POISONED = (byte) 0xdb;

  private final int slabBytes;
  private final int maxSpare;
  private final LsmNativeMemoryBudget memory;
  private final Deque<MemorySegment> spare = new ArrayDeque<>();

  /**
   * Creates a pool.
   *
   * @param memtableBytes size at which memtables are frozen; about this much memory is pooled
   * @param memory charged for both used and pooled slabs
   */
  public SlabPool(long memtableBytes, LsmNativeMemoryBudget memory) {
    this.memory = memory;
    long wanted = Long.highestOneBit(Math.max(1, memtableBytes / SLABS_PER_MEMTABLE));
    this.slabBytes = Math.clamp(wanted, MIN_SLAB_BYTES, MAX_SLAB_BYTES);
    this.maxSpare = (int) Math.min(1024, memtableBytes / slabBytes + 2);
  }

  /** Size of a slab, a power of two. */
  int slabBytes() {
    return slabBytes;
  }

  /** Returns a slab with undefined contents. */
  MemorySegment acquire() {
    synchronized (this) {
      MemorySegment used = spare.poll();
      if (used != null) {
        return used;
      }
    }
    return allocate(slabBytes);
  }

  /** Allocates new memory. Sizes other than the slab size are never pooled. */
  MemorySegment allocate(long bytes) {
    MemorySegment fresh = NativeMemoryAllocator.segment(bytes, ALIGNMENT);
    memory.take(bytes);
    return fresh;
  }

  /** Takes back a slab that has no readers. */
  void release(MemorySegment slab) {
    if (POISON) {
      slab.fill(POISONED);
    }
    synchronized (this) {
      if (slab.byteSize() == slabBytes && spare.size() < maxSpare && !memory.isOverdrawn()) {
        spare.add(slab);
        return;
      }
    }
    memory.giveBack(slab.byteSize());
  }

  synchronized int spareCount() {
    return spare.size();
  }
}
