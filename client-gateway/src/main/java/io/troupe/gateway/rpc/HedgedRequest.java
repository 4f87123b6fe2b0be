package io.troupe.gateway.rpc;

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
public final class HedgedRequest {
  private HedgedRequest() {}

  /**
   * Returns the first successful reply, or fails once all targets have failed.
   *
   * @param targets the targets, at least one; initially only the first is tried
   * @param headStart the delay before the others are tried, unless the first fails earlier
   * @param send must not block; each stage must eventually complete or fail
   */
  public static <W, T> CompletionStage<T> race(
      List<W> targets, Duration headStart, Function<W, CompletionStage<T>> send) {
    CompletableFuture<T> first = new CompletableFuture<>();
    CompletableFuture<Void> others = new CompletableFuture<>();
    AtomicInteger pending = new AtomicInteger(targets.size());
    Consumer<W> start =
        target -> {
          var unused =
              trySend(send, target)
                  .whenComplete(
                      (answer, failure) -> {
                        if (failure == null) {
                          first.complete(answer);
                        } else if (pending.decrementAndGet() == 0) {
                          first.completeExceptionally(failure);
                        } else {
                          others.complete(null);
                        }
                      });
        };
    start.accept(targets.getFirst());
    var unused =
        others
            .completeOnTimeout(null, headStart.toMillis(), TimeUnit.MILLISECONDS)
            .thenRun(
                () -> {
                  if (!first.isDone()) {
                    targets.stream().skip(1).forEach(start);
                  }
                });
    return first;
  }

  /**
   * Repeats a request at intervals, and waits for the first reply to any attempt. Failures are
   * ignored.
   */
  public static <T> T await(Supplier<CompletionStage<T>> send, Duration interval, Duration limit)
      throws ExecutionException, InterruptedException, TimeoutException {
    CompletableFuture<T> first = new CompletableFuture<>();
    for (long left = limit.dividedBy(interval); ; left--) {
      var unused = send.get().thenAccept(first::complete);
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
  private static <W, T> CompletionStage<T> trySend(Function<W, CompletionStage<T>> send, W target) {
    try {
      return send.apply(target);
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }
}
