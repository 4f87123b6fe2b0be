package io.troupe.gateway.client;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Makes an application's buffers safe to use on the client's I/O threads. */
final class CrossThreadBufferAdapter {
  /** Larger buffers are not copied, because the read or write rejects them anyway. */
  private static final long MAX_BYTES = 64L << 20;

  /** A thread other than the caller's, to test for confinement. */
  private static final Thread OTHER = Thread.ofPlatform().unstarted(() -> {});

  private CrossThreadBufferAdapter() {}

  /**
   * Runs a read into the segment, which is written only while its arena is open. If other threads
   * cannot access it, this blocks, reads into a temporary buffer and copies.
   */
  static CompletionStage<Result<Integer>> readInto(
      MemorySegment memory, Function<MemorySegment, CompletionStage<Result<Integer>>> read) {
    requireUsable(memory);
    if (memory.isReadOnly()) {
      throw new IllegalArgumentException("cannot read into read-only memory");
    }
    if (isForAnyThread(memory) || memory.byteSize() > MAX_BYTES) {
      return read.apply(memory);
    }
    MemorySegment own = MemorySegment.ofArray(new byte[(int) memory.byteSize()]);
    CompletableFuture<Result<Integer>> done = read.apply(own).toCompletableFuture();
    done.handle((result, failure) -> Done.DONE).join();
    return done.thenApply( // already complete, so it runs on this thread
        result ->
            result.map(
                bytes -> {
                  MemorySegment.copy(own, 0, memory, 0, bytes);
                  return bytes;
                }));
  }

  /**
   * Returns a safe source for a write: a copy, unless the segment is a byte array. Native memory is
   * read by address during serialization, and a caller that has stopped waiting can free it at any
   * time.
   */
  static MemorySegment toWriteFrom(MemorySegment memory) {
    requireUsable(memory);
    return isByteArray(memory) || memory.byteSize() > MAX_BYTES
        ? memory
        : MemorySegment.ofArray(memory.toArray(ValueLayout.JAVA_BYTE));
  }

  private static void requireUsable(MemorySegment memory) {
    if (!memory.scope().isAlive()) {
      throw new IllegalArgumentException("the memory segment's arena is closed");
    }
    if (!memory.isAccessibleBy(Thread.currentThread())) {
      throw new IllegalArgumentException("the memory segment is confined to another thread");
    }
  }

  private static boolean isForAnyThread(MemorySegment memory) {
    return isByteArray(memory) || (memory.isNative() && memory.isAccessibleBy(OTHER));
  }

  /** False for a read-only segment, which hides its backing array. */
  private static boolean isByteArray(MemorySegment memory) {
    return memory.heapBase().filter(base -> base instanceof byte[]).isPresent();
  }
}
