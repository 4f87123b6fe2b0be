package io.troupe.osd.set;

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
final class Buffers {
  /** As large as an object. */
  static final int BYTES = 1 << 20;

  private final int most;
  private final Semaphore left;
  private final Deque<MemorySegment> free = new ArrayDeque<>();

  /** Creates a pool that allocates buffers on demand and keeps them. */
  Buffers(int most) {
    this.most = most;
    left = new Semaphore(most);
  }

  /** A reference-counted copy of some bytes. */
  final class Copy {
    private final MemorySegment buffer;
    private final MemorySegment bytes;
    private final AtomicInteger users;

    private Copy(MemorySegment buffer, MemorySegment bytes, int users) {
      this.buffer = buffer;
      this.bytes = bytes;
      this.users = new AtomicInteger(users);
    }

    MemorySegment bytes() {
      return bytes;
    }

    /** Releases one reference. */
    void release() {
      if (users.decrementAndGet() == 0) {
        giveBack(buffer);
      }
    }
  }

  /**
   * Copies at most {@link #BYTES}, blocking until a buffer is free.
   *
   * @param users the number of releases that free the buffer; at least one
   */
  Copy copy(MemorySegment from, int users) {
    left.acquireUninterruptibly();
    MemorySegment buffer = taken();
    try {
      buffer.asSlice(0, from.byteSize()).copyFrom(from);
    } catch (RuntimeException | Error e) {
      giveBack(buffer);
      throw e;
    }
    return filled(buffer, from.byteSize(), users);
  }

  /**
   * Returns a buffer of {@link #BYTES} to fill gradually, or empty if blocking callers may soon
   * need it. The last release of the result of {@link #filled} frees it.
   */
  Optional<MemorySegment> spare() {
    if (left.availablePermits() <= most / 2 || !left.tryAcquire()) {
      return Optional.empty();
    }
    try {
      return Optional.of(taken());
    } catch (OutOfMemoryError e) {
      return Optional.empty();
    }
  }

  private MemorySegment taken() {
    synchronized (free) {
      MemorySegment buffer = free.poll();
      if (buffer != null) {
        return buffer;
      }
    }
    try {
      return Arena.ofAuto().allocate(BYTES);
    } catch (RuntimeException | Error e) {
      left.release();
      throw e;
    }
  }

  /** Returns a buffer to the pool. */
  void giveBack(MemorySegment buffer) {
    synchronized (free) {
      free.push(buffer);
    }
    left.release();
  }

  /** Wraps the filled prefix of a buffer with a reference count. */
  Copy filled(MemorySegment buffer, long length, int users) {
    return new Copy(buffer, buffer.asSlice(0, length), users);
  }
}
