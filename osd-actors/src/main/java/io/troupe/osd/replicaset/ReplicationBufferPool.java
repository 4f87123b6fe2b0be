package io.troupe.osd.replicaset;

import io.troupe.actors.carry.CallerRunsThread;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Buffers for data in flight to other members. Callers block while none is free, so a slow member
 * slows the writers instead of filling memory. Thread-safe.
 */
final class ReplicationBufferPool {
  /** As large as an object. */
  static final int BYTES = 1 << 20;

  private final int maxBuffers;
  private final Semaphore permits;
  private final Deque<MemorySegment> free = new ArrayDeque<>();

  /** Creates a pool that allocates buffers on demand and keeps them. */
  ReplicationBufferPool(int maxBuffers) {
    this.maxBuffers = maxBuffers;
    permits = new Semaphore(maxBuffers);
  }

  /** A reference-counted copy of some bytes. */
  final class SharedBuffer {
    private final MemorySegment buffer;
    private final MemorySegment bytes;
    private final AtomicInteger references;

    private SharedBuffer(MemorySegment buffer, MemorySegment bytes, int references) {
      this.buffer = buffer;
      this.bytes = bytes;
      this.references = new AtomicInteger(references);
    }

    MemorySegment bytes() {
      return bytes;
    }

    /** Releases one reference. */
    void release() {
      if (references.decrementAndGet() == 0) {
        recycle(buffer);
      }
    }
  }

  /**
   * Copies at most {@link #BYTES}, blocking until a buffer is free.
   *
   * @param references the number of releases that free the buffer; at least one
   */
  SharedBuffer copy(MemorySegment from, int references) {
    if (permits.availablePermits() == 0) {
      CallerRunsThread.beforeWaiting();
    }
    permits.acquireUninterruptibly();
    MemorySegment buffer = takeOrAllocate();
    try {
      buffer.asSlice(0, from.byteSize()).copyFrom(from);
    } catch (RuntimeException | Error e) {
      recycle(buffer);
      throw e;
    }
    return share(buffer, from.byteSize(), references);
  }

  /**
   * Returns a buffer of {@link #BYTES} to fill gradually, or empty if blocking callers may soon
   * need it. The last release of the result of {@link #share} frees it.
   */
  Optional<MemorySegment> tryAcquireSpare() {
    if (permits.availablePermits() <= maxBuffers / 2 || !permits.tryAcquire()) {
      return Optional.empty();
    }
    try {
      return Optional.of(takeOrAllocate());
    } catch (OutOfMemoryError e) {
      return Optional.empty();
    }
  }

  private MemorySegment takeOrAllocate() {
    synchronized (free) {
      MemorySegment buffer = free.poll();
      if (buffer != null) {
        return buffer;
      }
    }
    try {
      return Arena.ofAuto().allocate(BYTES);
    } catch (RuntimeException | Error e) {
      permits.release();
      throw e;
    }
  }

  /** Returns a buffer to the pool. */
  void recycle(MemorySegment buffer) {
    synchronized (free) {
      free.push(buffer);
    }
    permits.release();
  }

  /** Wraps the filled prefix of a buffer with a reference count. */
  SharedBuffer share(MemorySegment buffer, long length, int references) {
    return new SharedBuffer(buffer, buffer.asSlice(0, length), references);
  }
}
