package io.troupe.s3.store;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * The large buffers that all transfers share. A transfer that gets none continues with a small
 * buffer of its own, so slow clients can slow others down but never block them. Thread-safe.
 */
public final class BufferPool {
  static final int SHARED_BYTES = 1 << 20;
  static final int OWN_BYTES = 64 << 10;

  /** The buffers in flight for one transfer, which keep a stripe of eight OSDs busy. */
  static final int WINDOW = 8;

  private final int capacity;
  private final Deque<byte[]> free = new ArrayDeque<>();
  private int taken;

  public BufferPool(long maxBytes) {
    this.capacity = Math.clamp(maxBytes / SHARED_BYTES, WINDOW, 512);
  }

  /**
   * Takes a buffer if one is available.
   *
   * @param isFirst false if the transfer holds one already; half of the pool is kept for others
   */
  synchronized Optional<byte[]> take(boolean isFirst) {
    if (taken >= (isFirst ? capacity : capacity / 2)) {
      return Optional.empty();
    }
    taken++;
    return Optional.of(free.isEmpty() ? new byte[SHARED_BYTES] : free.pop());
  }

  /** Returns a buffer, and ignores one that is a transfer's own. */
  synchronized void release(byte[] buffer) {
    if (buffer.length == SHARED_BYTES) {
      taken--;
      free.push(buffer);
    }
  }

  /** Gives the idle buffers back to the heap. */
  public synchronized void trim() {
    free.clear();
  }
}
