package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Orders the parts of an O_DIRECT append. The kernel sends all parts of an asynchronous write at
 * once, reader threads can overtake each other, and nothing marks the first part. A part starts at
 * once if it continues the previous part or the file. Otherwise it gives an earlier part time to
 * arrive. The mount's request slots bound the queues. Thread-safe.
 */
final class DirectIoAppendSequencer {
  /** For a part beyond the end of the file: it is early, unless another client has truncated. */
  private static final Duration BEYOND_END = Duration.ofSeconds(5);

  /** For a part before the end of the file, which another client has extended. */
  private static final Duration BEFORE_END = Duration.ofMillis(20);

  private static final class Part {
    final long offset;
    final CompletableFuture<Boolean> mayStart = new CompletableFuture<>();
    boolean isDue;

    Part(long offset) {
      this.offset = offset;
    }
  }

  private static final class Sequence {
    final Queue<Part> waiting = new PriorityQueue<>(Comparator.comparingLong(p -> p.offset));
    int truncateEpoch;
    long nextOffset = -1;
    boolean isRunning;
  }

  private final BiConsumer<Duration, Runnable> timer;
  private final Map<Long, Sequence> byHandle = new HashMap<>();

  DirectIoAppendSequencer(BiConsumer<Duration, Runnable> timer) {
    this.timer = timer;
  }

  /**
   * Runs an append after the parts that precede it, or fails it if one of them has failed.
   *
   * @param offset where the kernel expects the part
   */
  CompletionStage<Result<Long>> inOrder(
      long handle,
      Attributes file,
      long offset,
      int bytes,
      Supplier<CompletionStage<Result<Long>>> append) {
    Part part = new Part(offset);
    Sequence sequence;
    synchronized (this) {
      sequence = byHandle.computeIfAbsent(handle, h -> new Sequence());
      if (sequence.truncateEpoch != file.truncateEpoch()) {
        sequence.truncateEpoch = file.truncateEpoch();
        sequence.nextOffset = -1;
      }
      part.isDue = offset == file.sizeBytes();
      sequence.waiting.add(part);
    }
    advance(sequence);
    if (!part.mayStart.isDone()) {
      timer.accept(
          offset > file.sizeBytes() ? BEYOND_END : BEFORE_END, () -> expire(sequence, part));
    }
    return part.mayStart.thenCompose(
        mayStart ->
            mayStart
                ? append
                    .get()
                    .whenComplete(
                        (result, failure) ->
                            finish(sequence, offset + bytes, result instanceof Result.Ok<Long>))
                : CompletableFuture.completedFuture(
                    Result.failed(Errno.EIO, "an earlier part of the append has failed")));
  }

  synchronized void released(long handle) {
    byHandle.remove(handle);
  }

  private void expire(Sequence sequence, Part part) {
    synchronized (this) {
      part.isDue = true;
    }
    advance(sequence);
  }

  private void finish(Sequence sequence, long end, boolean isWritten) {
    List<Part> cancelled = new ArrayList<>();
    synchronized (this) {
      sequence.isRunning = false;
      if (isWritten) {
        sequence.nextOffset = end;
      } else {
        cancelled.addAll(sequence.waiting);
        sequence.waiting.clear();
      }
    }
    cancelled.forEach(part -> part.mayStart.complete(false));
    advance(sequence);
  }

  private void advance(Sequence sequence) {
    Part next;
    synchronized (this) {
      next = sequence.waiting.peek();
      if (next == null
          || sequence.isRunning
          || !(next.isDue || next.offset == sequence.nextOffset)) {
        return;
      }
      sequence.waiting.remove();
      sequence.isRunning = true;
    }
    next.mayStart.complete(true);
  }
}
