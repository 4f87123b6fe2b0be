package io.troupe.osd.store;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Pooled memory for a read from another member, which the stream's thread fills. A master without
 * its blocks needs it for every read, and closing a shared arena each time would pause all threads.
 * The pool holds at most one buffer for each thread that fetched at the same time.
 */
final class PeerReadBuffer implements AutoCloseable {
  private static final Deque<PeerReadBuffer> IDLE = new ConcurrentLinkedDeque<>();

  private MemorySegment memory = MemorySegment.NULL;

  private PeerReadBuffer() {}

  static PeerReadBuffer take() {
    PeerReadBuffer idle = IDLE.pollFirst();
    return idle == null ? new PeerReadBuffer() : idle;
  }

  MemorySegment zeros(long bytes) {
    if (memory.byteSize() < bytes) {
      memory = Arena.ofAuto().allocate(Long.highestOneBit(2 * bytes - 1));
    }
    return memory.asSlice(0, bytes).fill((byte) 0);
  }

  /** No read into the buffer may be in flight. */
  @Override
  public void close() {
    IDLE.addFirst(this);
  }
}
