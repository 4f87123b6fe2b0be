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
final class PerEntityTaskQueue {
  private final Map<String, CompletableFuture<?>> last = new HashMap<>();
  private final Executor executor;

  PerEntityTaskQueue(Executor executor) {
    this.executor = executor;
  }

  <T> CompletionStage<T> submit(String id, Supplier<CompletionStage<T>> task) {
    return submit(id, executor, task);
  }

  /**
   * Like {@link #submit(String, Supplier)}, with the executor that starts the task if it had to
   * wait.
   */
  <T> CompletionStage<T> submit(String id, Executor afterWait, Supplier<CompletionStage<T>> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    CompletableFuture<?> before;
    synchronized (last) {
      before = last.put(id, result);
    }
    CompletionStage<T> outcome =
        before == null
            ? CompletableFuture.completedFuture(id).thenCompose(x -> task.get())
            : before.handle((x, failure) -> id).thenComposeAsync(x -> task.get(), afterWait);
    outcome.whenComplete(
        (value, failure) -> {
          synchronized (last) {
            last.remove(id, result);
          }
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }
}
