package io.troupe.gateway.client;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * One call that creates a volume. It repeats its request under one id until the DIR answers, so
 * that it outlasts a failover of the DIR.
 */
final class RetryingVolumeCreator {
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /** With the last attempt, still below the minute for which subcommands wait. */
  private static final Duration TIMEOUT = Duration.ofSeconds(45);

  /** Retries after EAGAIN: enough for a new DIR master to be elected and to hear from all nodes. */
  private static final int MAX_REFUSALS = 40;

  /** Sends the request. */
  interface Request {
    CompletionStage<Result<RegisteredVolume>> send(ClusterView view, long requestId);
  }

  private final Supplier<CompletionStage<ClusterView>> views;
  private final Request request;
  private final long requestId = UUID.randomUUID().getLeastSignificantBits(); // never 0
  private final LongSupplier nanos;
  private final long deadline;
  private final AtomicInteger refusals = new AtomicInteger();

  /** False once the request has gone to an older DIR, which would answer a retry with EEXIST. */
  private volatile boolean isRepeatable = true;

  /** Whether a request has remained unanswered. */
  private volatile boolean mayExist;

  RetryingVolumeCreator(
      Supplier<CompletionStage<ClusterView>> views, Request request, LongSupplier nanos) {
    this.views = views;
    this.request = request;
    this.nanos = nanos;
    this.deadline = nanos.getAsLong() + TIMEOUT.toNanos();
  }

  CompletionStage<Result<RegisteredVolume>> run() {
    return views
        .get()
        .thenCompose(this::send)
        .exceptionally(RetryingVolumeCreator::failure)
        .thenCompose(this::finishOrRepeat);
  }

  private CompletionStage<Result<RegisteredVolume>> send(ClusterView view) {
    isRepeatable = ClusterFeature.RESILIENCE.isEnabled(view);
    CompletableFuture<Result<RegisteredVolume>> answer =
        request.send(view, requestId).toCompletableFuture().copy();
    return (isRepeatable
            ? answer.completeOnTimeout(
                unanswered(), ATTEMPT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            : answer)
        .thenApply(
            result -> {
              if (result instanceof Result.Failed<RegisteredVolume> f && f.errno() == Errno.EIO) {
                mayExist = true;
              }
              return result;
            });
  }

  private static Result<RegisteredVolume> failure(Throwable failure) {
    return failure.getCause() instanceof FsException e
        ? Result.failed(e.errno() == Errno.ETIMEDOUT ? Errno.EIO : e.errno(), e.detail())
        : unanswered();
  }

  private static Result<RegisteredVolume> unanswered() {
    return Result.failed(Errno.EIO, "the DIR did not answer in time");
  }

  private CompletionStage<Result<RegisteredVolume>> finishOrRepeat(
      Result<RegisteredVolume> result) {
    if (!(result instanceof Result.Failed<RegisteredVolume>(Errno errno, String detail))
        || (errno != Errno.EIO && errno != Errno.EAGAIN)) {
      return CompletableFuture.completedFuture(result);
    }
    boolean isWorthRepeating =
        mayExist || errno == Errno.EIO || refusals.incrementAndGet() < MAX_REFUSALS;
    if (isRepeatable && isWorthRepeating && nanos.getAsLong() - deadline < 0) {
      Executor later =
          CompletableFuture.delayedExecutor(RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS);
      return CompletableFuture.supplyAsync(this::run, later).thenCompose(next -> next);
    }
    return CompletableFuture.completedFuture(
        mayExist
            ? Result.failed(errno, detail + "; the volume may still be created: see troupe lsvol")
            : result);
  }
}
