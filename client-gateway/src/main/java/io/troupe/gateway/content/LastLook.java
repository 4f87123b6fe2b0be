package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks when a file's size or location was last fetched from the MRC. Other clients may have
 * changed it since, without a notification. Thread-safe.
 */
final class LastLook {
  /** Writers report to the MRC once a second, so more frequent refreshes would gain nothing. */
  static final Duration OLD = Duration.ofSeconds(1);

  /** A request whose reply is shared by all callers that arrive while it is in flight. */
  record Question(long askedNanos, CompletableFuture<Result<Done>> answer) {}

  private volatile long seenNanos;
  private boolean wasDue;
  private @Nullable Question underWay;

  /** Records the MRC's reply to a request that was sent at that time or later. */
  void seen(long askedNanos) {
    seenNanos = askedNanos;
  }

  /** True at the first call, and then at most once in {@link #OLD}. */
  synchronized boolean isDue(long nowNanos) {
    boolean isDue = !wasDue || isOld(nowNanos);
    if (isDue) {
      wasDue = true;
      seenNanos = nowNanos;
    }
    return isDue;
  }

  boolean isOld(long nowNanos) {
    return nowNanos - seenNanos > OLD.toNanos();
  }

  /** Sends a request, or returns the one in flight. */
  Question ask(long nowNanos, Supplier<CompletionStage<Result<Done>>> ask) {
    CompletableFuture<Done> begin = new CompletableFuture<>();
    Question mine;
    synchronized (this) {
      if (underWay != null && !underWay.answer().isDone()) {
        return underWay;
      }
      mine = new Question(nowNanos, begin.thenCompose(now -> ask.get()));
      underWay = mine;
    }
    begin.complete(Done.DONE);
    return mine;
  }
}
