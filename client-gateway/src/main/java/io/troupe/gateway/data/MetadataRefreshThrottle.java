package io.troupe.gateway.data;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks when a file's size or location was last fetched from the MRC. Other clients may have
 * changed it since, without a notification. Confined to the gateway actor.
 */
final class MetadataRefreshThrottle {
  /** Writers report to the MRC once a second, so more frequent refreshes would gain nothing. */
  static final Duration MAX_AGE = Duration.ofSeconds(1);

  /** A request whose reply is shared by all callers that arrive while it is in flight. */
  record Request(long askedNanos, CompletableFuture<Result<Done>> reply) {}

  private long refreshedNanos;
  private boolean wasDue;
  private @Nullable Request inFlight;

  /** Records the MRC's reply to a request that was sent at that time or later. */
  void markRefreshed(long askedNanos) {
    refreshedNanos = askedNanos;
  }

  /** True at the first call, and then at most once in {@link #MAX_AGE}. */
  boolean isDue(long nowNanos) {
    boolean isDue = !wasDue || isStale(nowNanos);
    if (isDue) {
      wasDue = true;
      refreshedNanos = nowNanos;
    }
    return isDue;
  }

  boolean isStale(long nowNanos) {
    return isOlderThan(MAX_AGE, nowNanos);
  }

  Duration age(long nowNanos) {
    return Duration.ofNanos(nowNanos - refreshedNanos);
  }

  boolean isOlderThan(Duration age, long nowNanos) {
    return nowNanos - refreshedNanos > age.toNanos();
  }

  /** Sends a request, or returns the one in flight. */
  Request refresh(long nowNanos, Supplier<CompletionStage<Result<Done>>> ask) {
    CompletableFuture<Done> begin = new CompletableFuture<>();
    if (inFlight != null && !inFlight.reply().isDone()) {
      return inFlight;
    }
    Request newRequest = new Request(nowNanos, begin.thenCompose(now -> ask.get()));
    inFlight = newRequest;
    begin.complete(Done.DONE);
    return newRequest;
  }
}
