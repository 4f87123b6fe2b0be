package io.troupe.gateway.ports;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Asks several, or several times, for the same thing: one answer suffices. */
public final class FirstAnswer {
  private FirstAnswer() {}

  /**
   * The first answer; fails as soon as all have.
   *
   * @param whom not empty; the first one is asked alone at the beginning
   * @param headStart for him, unless he fails earlier
   * @param ask does not block; each stage completes or fails
   */
  static <W, T> CompletionStage<T> of(
      List<W> whom, Duration headStart, Function<W, CompletionStage<T>> ask) {
    CompletableFuture<T> first = new CompletableFuture<>();
    CompletableFuture<Void> others = new CompletableFuture<>();
    AtomicInteger open = new AtomicInteger(whom.size());
    Consumer<W> asking =
        one -> {
          var unused =
              answer(ask, one)
                  .whenComplete(
                      (answer, failure) -> {
                        if (failure == null) {
                          first.complete(answer);
                        } else if (open.decrementAndGet() == 0) {
                          first.completeExceptionally(failure);
                        } else {
                          others.complete(null);
                        }
                      });
        };
    asking.accept(whom.getFirst());
    var unused =
        others
            .completeOnTimeout(null, headStart.toMillis(), TimeUnit.MILLISECONDS)
            .thenRun(
                () -> {
                  if (!first.isDone()) {
                    whom.stream().skip(1).forEach(asking);
                  }
                });
    return first;
  }

  /**
   * Asks again at intervals, and waits for the first answer to any of these questions; those that
   * fail are passed over.
   */
  public static <T> T await(Supplier<CompletionStage<T>> ask, Duration interval, Duration limit)
      throws ExecutionException, InterruptedException, TimeoutException {
    CompletableFuture<T> first = new CompletableFuture<>();
    for (long left = limit.dividedBy(interval); ; left--) {
      var unused = ask.get().thenAccept(first::complete);
      try {
        return first.get(interval.toNanos(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        if (left <= 1) {
          throw e;
        }
      }
    }
  }

  /** Whom one cannot even ask does not keep the others from being asked. */
  private static <W, T> CompletionStage<T> answer(Function<W, CompletionStage<T>> ask, W one) {
    try {
      return ask.apply(one);
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }
}
