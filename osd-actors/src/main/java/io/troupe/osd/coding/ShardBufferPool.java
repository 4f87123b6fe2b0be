package io.troupe.osd.coding;

import io.troupe.actors.carry.CallerRunsThread;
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
  /** Of 1 MiB each: three reconstructions with the widest code, or eighteen with 2+1. */
  private static final int MAX_BUFFERS = 54;

  private final Semaphore permits = new Semaphore(MAX_BUFFERS, true);
  private final Deque<MemorySegment> free = new ConcurrentLinkedDeque<>();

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
