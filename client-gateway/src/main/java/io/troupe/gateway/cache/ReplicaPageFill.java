package io.troupe.gateway.cache;

import io.troupe.actors.cache.CacheEntryState;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.time.Backoff;
import io.troupe.gateway.io.RetryExecutor;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;

/**
 * Repeats the request to load a {@link ReplicaPage} until all its objects are pinned. The caches
 * keep no record of a fill, so a cache that restarts only delays it.
 */
final class ReplicaPageFill {
  /** Some 20 seconds of polls, which covers several of an OSD's sync intervals. */
  private static final int MAX_UNSTABLE_POLLS = 80;

  /** Counted since the last progress, because fetches from a busy origin time out now and then. */
  private static final int MAX_FAILED_POLLS = 5;

  private final ReplicaPage page;
  private final RetryExecutor retry;
  private final long pinnedUntilMillis;
  private final LongConsumer progress;
  private final CompletableFuture<Result<ReplicaCompleteness>> done = new CompletableFuture<>();
  private Backoff backoff = Backoff.ofMillis(20, 250);
  private OptionalLong lastChangeCounter = OptionalLong.empty();
  private long reportedBytes;
  private int unstablePolls;
  private int failedPolls;

  ReplicaPageFill(
      ReplicaPage page, RetryExecutor retry, long pinnedUntilMillis, LongConsumer progress) {
    this.page = page;
    this.retry = retry;
    this.pinnedUntilMillis = pinnedUntilMillis;
    this.progress = progress;
  }

  CompletionStage<Result<ReplicaCompleteness>> start() {
    poll();
    return done;
  }

  private void poll() {
    var unused =
        retry
            .whileUnanswered(() -> page.load(pinnedUntilMillis))
            .thenAccept(
                reply -> {
                  switch (reply) {
                    case Result.Ok<ReplicaPage.Status>(ReplicaPage.Status status) ->
                        onStatus(status);
                    case Result.Failed<ReplicaPage.Status> f -> done.complete(f.as());
                  }
                })
            .exceptionally(
                e -> {
                  done.completeExceptionally(e);
                  return null;
                });
  }

  private void onStatus(ReplicaPage.Status status) {
    ReplicaCompleteness now = status.completeness();
    progress.accept(now.pinnedBytes() - reportedBytes);
    if (now.pinnedBytes() > reportedBytes) {
      failedPolls = 0;
    }
    reportedBytes = now.pinnedBytes();
    boolean isUnstable =
        status.changeCounter() != lastChangeCounter.orElse(status.changeCounter())
            || now.pinnedBytes() + status.unversionedBytes() == now.totalBytes();
    lastChangeCounter = OptionalLong.of(status.changeCounter());
    if (now.pinnedBytes() == now.totalBytes()) {
      done.complete(Result.ok(now));
    } else if (status.states().contains(CacheEntryState.NO_SPACE)) {
      done.complete(
          Result.failed(
              Errno.ENOSPC,
              "a cache is full; unpin other files, raise troupe.osd.cache-size, or free disk space"));
    } else if (status.states().contains(CacheEntryState.FAILED)
        && ++failedPolls > MAX_FAILED_POLLS) {
      done.complete(
          Result.failed(
              Errno.EIO,
              "a cache cannot fetch or store an object; run troupe status and troupe check"));
    } else if (isUnstable && ++unstablePolls > MAX_UNSTABLE_POLLS) {
      done.complete(
          Result.failed(
              Errno.EBUSY, "the file is being written, or has lost blocks; try again later"));
    } else {
      retry.timer().after(backoff.delay(), this::poll);
      backoff = backoff.next();
    }
  }
}
