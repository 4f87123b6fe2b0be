package io.troupe.gateway.content;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What one client appends to one file, each write behind the one before. To the OSD it is a writer
 * with a name of its own, whose appends have numbers: an attempt whose answer was lost is known
 * there, and what has failed is written over by the next one. Thread-safe.
 */
final class Appender {
  /** More are refused. The callers hold their memory. */
  static final int MAX_WAITING = 4096;

  private record Append(
      Supplier<CompletionStage<Result<Long>>> begin, CompletableFuture<Result<Long>> done) {}

  private long writer = ThreadLocalRandom.current().nextLong();
  private final Queue<Append> waiting = new ArrayDeque<>(0);
  private int number;
  private boolean underWay;
  private boolean looping;

  /** The append whose turn it is was begun by another process, under that name. */
  synchronized void goOnAs(long earlier, int itsNumber) {
    writer = earlier;
    number = itsNumber;
  }

  synchronized long writer() {
    return writer;
  }

  /** Of the append whose turn it is. */
  synchronized int number() {
    return number;
  }

  /** What was written of it, if anything, is to be written anew elsewhere. */
  synchronized void renumber() {
    number++;
  }

  /** Runs it when all before it are done. */
  CompletionStage<Result<Long>> inTurn(Supplier<CompletionStage<Result<Long>>> append) {
    Append mine = new Append(append, new CompletableFuture<>());
    synchronized (this) {
      if (waiting.size() >= MAX_WAITING) {
        return CompletableFuture.completedFuture(
            Result.failed(Errno.EIO, "too many writes wait to be appended to one file"));
      }
      waiting.add(mine);
    }
    proceed();
    return mine.done();
  }

  /** In a loop: answers that come at once would else nest as deep as the queue is long. */
  private void proceed() {
    synchronized (this) {
      if (looping) {
        return;
      }
      looping = true;
    }
    for (Append next = next(); next != null; next = next()) {
      CompletableFuture<Result<Long>> done = next.done();
      next.begin()
          .get()
          .whenComplete(
              (result, failure) -> {
                ended(result);
                if (failure == null) {
                  done.complete(result);
                } else {
                  done.completeExceptionally(failure);
                }
                proceed();
              });
    }
  }

  private synchronized @Nullable Append next() {
    if (underWay || waiting.isEmpty()) {
      looping = false;
      return null;
    }
    underWay = true;
    return waiting.remove();
  }

  private synchronized void ended(@Nullable Result<Long> result) {
    underWay = false;
    number += result instanceof Result.Ok<Long> ? 1 : 0;
  }
}
