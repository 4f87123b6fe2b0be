package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/**
 * Serializes one client's appends to one file. Each unbuffered append carries a writer id and a
 * sequence number, so that the OSD recognizes a retry after a lost reply, and the next append
 * overwrites a failed one. Confined to the gateway actor.
 */
final class PerFileAppendQueue {
  /** Further appends are refused. The callers own the buffers of queued appends. */
  static final int MAX_WAITING = 4096;

  private record Append(
      Supplier<CompletionStage<Result<Long>>> begin, CompletableFuture<Result<Long>> done) {}

  private long writer = ThreadLocalRandom.current().nextLong();
  private final Queue<Append> waiting = new ArrayDeque<>(0);
  private int number;
  private boolean inFlight;
  private boolean looping;
  private long endKnownSince;
  private final Map<Integer, Long> recoveredEnds = new HashMap<>(0);

  /** Records the end offset of a write in a dead process's journal. */
  void recovered(int truncateEpoch, long end) {
    recoveredEnds.merge(truncateEpoch, end, Math::max);
  }

  long recoveredEnd(int truncateEpoch) {
    return recoveredEnds.getOrDefault(truncateEpoch, 0L);
  }

  /**
   * Records the {@linkplain DataWriteBack#exclusiveSince period of exclusive access} in which an
   * OSD has confirmed the end of the file, or 0.
   */
  void setEndKnown(long exclusiveSince) {
    endKnownSince = exclusiveSince;
  }

  boolean knowsEnd(long exclusiveSince) {
    return exclusiveSince != 0 && exclusiveSince == endKnownSince;
  }

  /** Adopts the writer id and number under which a previous process began the current append. */
  void resumeAs(long previousWriter, int appendNumber) {
    writer = previousWriter;
    number = appendNumber;
  }

  long writer() {
    return writer;
  }

  /** Returns the sequence number of the current append. */
  int number() {
    return number;
  }

  /**
   * Gives the current append a new number, so that all of it is written again at another offset.
   */
  void renumber() {
    number++;
  }

  /** Runs the append after all earlier ones have completed. */
  CompletionStage<Result<Long>> enqueue(Supplier<CompletionStage<Result<Long>>> append) {
    Append queued = new Append(append, new CompletableFuture<>());
    if (waiting.size() >= MAX_WAITING) {
      return failed(Errno.EIO, "too many appends are queued for one file");
    }
    waiting.add(queued);
    runQueued();
    return queued.done();
  }

  /**
   * Uses a loop, because immediate replies would otherwise recurse as deep as the queue is long.
   */
  private void runQueued() {
    if (looping) {
      return;
    }
    looping = true;
    while (!inFlight && !waiting.isEmpty()) {
      inFlight = true;
      Append next = waiting.remove();
      CompletableFuture<Result<Long>> done = next.done();
      next.begin()
          .get()
          .whenComplete(
              (result, failure) -> {
                inFlight = false;
                number += result instanceof Result.Ok<Long> ? 1 : 0;
                if (failure == null) {
                  done.complete(result);
                } else {
                  done.completeExceptionally(failure);
                }
                runQueued();
              });
    }
    looping = false;
  }
}
