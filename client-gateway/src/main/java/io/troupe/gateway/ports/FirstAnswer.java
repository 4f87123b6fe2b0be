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

/** Sends the same request to several targets, or several times, and uses the first reply. */
public final class FirstAnswer {
  private FirstAnswer() {}

  /**
   * Returns the first successful reply, or fails once all targets have failed.
   *
   * @param whom the targets, at least one; initially only the first is tried
   * @param headStart the delay before the others are tried, unless the first fails earlier
   * @param ask must not block; each stage must eventually complete or fail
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
   * Repeats a request at intervals, and waits for the first reply to any attempt. Failures are
   * ignored.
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

  /** Turns an exception into a failed stage, so that the other targets are still tried. */
  private static <W, T> CompletionStage<T> answer(Function<W, CompletionStage<T>> ask, W one) {
    try {
      return ask.apply(one);
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }
}
