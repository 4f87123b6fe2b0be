package io.troupe.transport;

import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicBoolean;

/** A native buffer from a {@link BufferPool}. Closing it returns it to the pool. */
public final class PooledNativeBuffer implements AutoCloseable {
  /** The buffer of requests without a payload. */
  static final PooledNativeBuffer EMPTY = new PooledNativeBuffer(MemorySegment.NULL, () -> {});

  private final MemorySegment segment;
  private final Runnable release;
  private final AtomicBoolean closed = new AtomicBoolean();

  PooledNativeBuffer(MemorySegment segment, Runnable release) {
    this.segment = segment;
    this.release = release;
  }

  public MemorySegment segment() {
    return segment;
  }

  @Override
  public void close() {
    // A double release would hand the memory to two requests at once.
    if (closed.compareAndSet(false, true)) {
      release.run();
    }
  }
}
