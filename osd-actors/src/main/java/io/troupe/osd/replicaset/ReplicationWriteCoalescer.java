package io.troupe.osd.replicaset;

import java.lang.foreign.MemorySegment;
import java.util.Optional;

/**
 * Coalesces small writes to a segment into one transfer to the other members. They are adjacent,
 * because each takes the next free blocks. Not thread-safe.
 */
final class ReplicationWriteCoalescer {
  /** Larger writes are sent individually. */
  static final int MAX_WRITE_BYTES = 32 << 10;

  private static final int FULL_BYTES = 128 << 10;

  private final ReplicationBufferPool replicationBufferPool;
  private final long offset;
  private final MemorySegment buffer;
  private long length;

  private ReplicationWriteCoalescer(
      ReplicationBufferPool replicationBufferPool, long offset, MemorySegment buffer) {
    this.replicationBufferPool = replicationBufferPool;
    this.offset = offset;
    this.buffer = buffer;
  }

  /**
   * Starts with the given write. Returns empty if it is too large, or if transfers need the
   * remaining buffers.
   */
  static Optional<ReplicationWriteCoalescer> begin(
      ReplicationBufferPool replicationBufferPool, long offset, MemorySegment first) {
    if (first.byteSize() > MAX_WRITE_BYTES) {
      return Optional.empty();
    }
    Optional<ReplicationWriteCoalescer> newWrite =
        replicationBufferPool
            .tryAcquireSpare()
            .map(buffer -> new ReplicationWriteCoalescer(replicationBufferPool, offset, buffer));
    try {
      newWrite.ifPresent(b -> b.append(first));
    } catch (RuntimeException | Error e) {
      newWrite.ifPresent(ReplicationWriteCoalescer::drop);
      throw e;
    }
    return newWrite;
  }

  private void append(MemorySegment bytes) {
    MemorySegment.copy(bytes, 0, buffer, length, bytes.byteSize());
    length += bytes.byteSize();
  }

  /** Adds a small write that directly follows the last one; otherwise returns false. */
  boolean add(long at, MemorySegment bytes) {
    boolean fits = at == offset + length && bytes.byteSize() <= MAX_WRITE_BYTES && !isFull();
    if (fits) {
      append(bytes);
    }
    return fits;
  }

  boolean isFull() {
    return length >= FULL_BYTES;
  }

  long offset() {
    return offset;
  }

  long length() {
    return length;
  }

  boolean overlaps(long from, long bytes) {
    return from < offset + length && offset < from + bytes;
  }

  /** Returns the data with the given reference count. No write may be added afterwards. */
  ReplicationBufferPool.SharedBuffer copy(int users) {
    return replicationBufferPool.share(buffer, length, users);
  }

  /** Frees the buffer without sending it. */
  void drop() {
    replicationBufferPool.recycle(buffer);
  }
}
