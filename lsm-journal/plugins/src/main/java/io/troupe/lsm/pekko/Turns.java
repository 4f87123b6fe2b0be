package io.troupe.lsm.pekko;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Runs asynchronous tasks one at a time per persistence id, in FIFO order. This makes
 * check-then-write atomic, and lets a recovering entity see its predecessor's in-flight writes. An
 * entity awaits its own writes, so tasks rarely queue.
 */
final class Turns {
  private final Map<String, CompletableFuture<?>> last = new HashMap<>();
  private final Executor executor;

  Turns(Executor executor) {
    this.executor = executor;
  }

  <T> CompletionStage<T> take(String id, Supplier<CompletionStage<T>> turn) {
    return take(id, executor, turn);
  }

  /**
   * Like {@link #take(String, Supplier)}, with the executor that starts the task if it had to wait.
   */
  <T> CompletionStage<T> take(String id, Executor afterWait, Supplier<CompletionStage<T>> turn) {
    CompletableFuture<T> mine = new CompletableFuture<>();
    CompletableFuture<?> before;
    synchronized (last) {
      before = last.put(id, mine);
    }
    CompletionStage<T> outcome =
        before == null
            ? CompletableFuture.completedFuture(id).thenCompose(x -> turn.get())
            : before.handle((x, failure) -> id).thenComposeAsync(x -> turn.get(), afterWait);
    outcome.whenComplete(
        (value, failure) -> {
          synchronized (last) {
            last.remove(id, mine);
          }
          if (failure == null) {
            mine.complete(value);
          } else {
            mine.completeExceptionally(failure);
          }
        });
    return mine;
  }
}
