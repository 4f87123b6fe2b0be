package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * When the MRC was last asked how far a file reaches, or where it is. Others may have changed that
 * since, which nobody tells this client. Thread-safe.
 */
final class LastLook {
  /** Who writes tells the MRC once a second: to ask more often would bring nothing new. */
  static final Duration OLD = Duration.ofSeconds(1);

  /** Whose answer all want who come before it. */
  record Question(long askedNanos, CompletableFuture<Result<Done>> answer) {}

  private volatile long seenNanos;
  private boolean wasDue;
  private @Nullable Question underWay;

  /** The MRC has told how far the file reaches, when it was asked then or later. */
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

  /** Asks, unless somebody has asked who has no answer yet. */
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
