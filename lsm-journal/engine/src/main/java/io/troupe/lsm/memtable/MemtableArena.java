package io.troupe.lsm.memtable;

import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.util.Arrays;

/**
 * The memory of one memtable: slabs that a single writer fills sequentially. The writer publishes
 * addresses with release semantics. A reader that acquires an address sees the slab and all earlier
 * writes to it.
 *
 * <p>An address is an int that combines the slab number and an offset in eight-byte units. 0 is the
 * null address.
 */
final class MemtableArena {

  /** Addresses are multiples of this. */
  static final int UNIT_BYTES = 8;

  /** Allocations above this fraction of a slab get dedicated memory. */
  private static final int LARGE_DIVISOR = 4;

  /**
   * The whole address space, for access without a segment lookup. Use it only with this arena's
   * addresses, while holding a reference to the memtable.
   */
  static final MemorySegment ALL = all();

  private final SlabPool pool;
  private final int shift;
  private final int mask;
  private final int large;
  private MemorySegment[] slabs = new MemorySegment[16];
  private long[] starts = new long[16]; // native address of each slab
  private int count;
  private volatile long bytes;

  /** Allocates from its own sequence of slabs, so that data of one kind is contiguous. */
  final class BumpAllocator {
    private int slab = -1;
    private int position;

    /** Allocates bytes and returns their address. Writer only. */
    int allocate(int wanted) {
      int padded = (wanted + UNIT_BYTES - 1) & -UNIT_BYTES;
      if (padded > large) {
        return add(pool.allocate(padded)) << shift;
      }
      if (slab < 0 || position + padded > pool.slabBytes()) {
        slab = add(pool.acquire());
        position = slab == 0 ? UNIT_BYTES : 0; // so that no address is 0
      }
      int address = slab << shift | position / UNIT_BYTES;
      position += padded;
      return address;
    }
  }

  MemtableArena(SlabPool pool) {
    this.pool = pool;
    this.shift = Integer.numberOfTrailingZeros(pool.slabBytes() / UNIT_BYTES);
    this.mask = (1 << shift) - 1;
    this.large = pool.slabBytes() / LARGE_DIVISOR;
  }

  /** Returns the slab that contains an address. */
  MemorySegment memory(int address) {
    return slabs[address >>> shift];
  }

  /** Returns an address's offset in {@link #memory}. */
  long offset(int address) {
    return (long) (address & mask) * UNIT_BYTES;
  }

  /** Returns an address's offset in {@link #ALL}, valid until {@link #release}. */
  long nativeAddress(int address) {
    return starts[address >>> shift] + (long) (address & mask) * UNIT_BYTES;
  }

  @SuppressWarnings("restricted")
  private static MemorySegment all() {
    return MemorySegment.NULL.reinterpret(Long.MAX_VALUE);
  }

  /** Returns the allocated bytes, including unused ones. */
  long bytes() {
    return bytes;
  }

  /** Returns all slabs to the pool. No readers may remain. */
  void release() {
    for (int i = 0; i < count; i++) {
      pool.release(slabs[i]);
    }
    slabs = new MemorySegment[0];
    starts = new long[0];
    count = 0;
  }

  private int add(MemorySegment slab) {
    if (count == 1 << (Integer.SIZE - 1 - shift)) {
      throw new IllegalStateException("a memtable cannot have more than " + count + " slabs");
    }
    if (count == 0 && slab.byteSize() != pool.slabBytes()) {
      add(pool.acquire()); // otherwise the large allocation would get address 0
    }
    if (count == slabs.length) {
      MemorySegment[] grownSlabs = Arrays.copyOf(slabs, 2 * count);
      long[] grownStarts = Arrays.copyOf(starts, 2 * count);
      // Concurrent readers must not see the new arrays before their copied elements.
      VarHandle.releaseFence();
      slabs = grownSlabs;
      starts = grownStarts;
    }
    slabs[count] = slab;
    starts[count] = slab.address();
    long more = bytes + slab.byteSize(); // one writer
    bytes = more;
    return count++;
  }
}
