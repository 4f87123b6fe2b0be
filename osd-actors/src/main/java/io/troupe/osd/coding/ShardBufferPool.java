package io.troupe.osd.coding;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.fs.ErasureCode;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;

/**
 * The buffers for clients' reads of shards, shared by all sets of an OSD. A reader blocks while too
 * few are free. Thread-safe.
 */
public final class ShardBufferPool {
  /** One reconstruction with the widest code, which would otherwise wait for ever. */
  private static final int MIN_BUFFERS = ErasureCode.MAX_DATA_SHARDS + 2;

  /** The LSM store takes half of the direct memory, and replication up to a quarter. */
  private static final int MEMORY_DIVISOR = 16;

  private final Semaphore permits;
  private final Deque<MemorySegment> free = new ConcurrentLinkedDeque<>();

  /**
   * Sizes the pool for a process with this much direct memory. Buffers are allocated on first use.
   */
  public ShardBufferPool(long directBytes) {
    this.permits =
        new Semaphore(
            Math.clamp(directBytes / MEMORY_DIVISOR / Stripe.ROW, MIN_BUFFERS, Integer.MAX_VALUE),
            true);
  }

  /** Buffers that no request may use any more when they are closed. */
  final class Lease implements AutoCloseable {
    private final List<MemorySegment> buffers = new ArrayList<>();

    List<MemorySegment> buffers() {
      return buffers;
    }

    /** Leaves the buffers to the garbage collector, because a request may still write to them. */
    void abandon() {
      permits.release(buffers.size());
      buffers.clear();
    }

    @Override
    public void close() {
      buffers.forEach(free::addFirst);
      permits.release(buffers.size());
    }
  }

  Lease take(int count) {
    if (!permits.tryAcquire(count)) {
      CallerRunsThread.whileWaitingForPeer(() -> permits.acquireUninterruptibly(count));
    }
    Lease lease = new Lease();
    try {
      while (lease.buffers.size() < count) {
        MemorySegment idle = free.pollFirst();
        lease.buffers.add(idle == null ? allocate(Stripe.ROW) : idle);
      }
      return lease;
    } catch (OutOfMemoryError e) {
      permits.release(count - lease.buffers.size());
      lease.close();
      throw e;
    }
  }

  /** Allocates one buffer that the garbage collector frees. */
  static MemorySegment allocate(int bytes) {
    return Arena.ofAuto().allocate(bytes, Stripe.BLOCK);
  }
}
