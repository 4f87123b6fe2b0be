package io.troupe.osd.set;

import java.lang.foreign.MemorySegment;
import java.util.Optional;

/**
 * Coalesces small writes to a segment into one transfer to the other members. They are adjacent,
 * because each takes the next free blocks. Not thread-safe.
 */
final class Bundle {
  /** Larger writes are sent individually. */
  static final int MOST_OF_ONE = 32 << 10;

  private static final int FULL = 128 << 10;

  private final Buffers buffers;
  private final long offset;
  private final MemorySegment buffer;
  private long length;

  private Bundle(Buffers buffers, long offset, MemorySegment buffer) {
    this.buffers = buffers;
    this.offset = offset;
    this.buffer = buffer;
  }

  /**
   * Starts with the given write. Returns empty if it is too large, or if transfers need the
   * remaining buffers.
   */
  static Optional<Bundle> begin(Buffers buffers, long offset, MemorySegment first) {
    if (first.byteSize() > MOST_OF_ONE) {
      return Optional.empty();
    }
    Optional<Bundle> begun = buffers.spare().map(buffer -> new Bundle(buffers, offset, buffer));
    try {
      begun.ifPresent(b -> b.append(first));
    } catch (RuntimeException | Error e) {
      begun.ifPresent(Bundle::drop);
      throw e;
    }
    return begun;
  }

  private void append(MemorySegment bytes) {
    MemorySegment.copy(bytes, 0, buffer, length, bytes.byteSize());
    length += bytes.byteSize();
  }

  /** Adds a small write that directly follows the last one; otherwise returns false. */
  boolean add(long at, MemorySegment bytes) {
    boolean fits = at == offset + length && bytes.byteSize() <= MOST_OF_ONE && !isFull();
    if (fits) {
      append(bytes);
    }
    return fits;
  }

  boolean isFull() {
    return length >= FULL;
  }

  long offset() {
    return offset;
  }

  boolean overlaps(long from, long bytes) {
    return from < offset + length && offset < from + bytes;
  }

  /** Returns the data with the given reference count. No write may be added afterwards. */
  Buffers.Copy copy(int users) {
    return buffers.filled(buffer, length, users);
  }

  /** Frees the buffer without sending it. */
  void drop() {
    buffers.giveBack(buffer);
  }
}
