package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Keeps the error of a direct write's sync for the handle's next call. The kernel splits a large
 * write, and if a later part fails, it gives the program only a short count. Thread-safe.
 */
final class PendingSyncErrors {
  /** Until {@code reported} completes, a loss stays on record for the mount's next process. */
  private record PendingError(Result<Done> error, CompletableFuture<Void> reported) {
    void markReported() {
      reported.complete(null);
    }

    PendingError merge(PendingError later) {
      var unused = reported.thenRun(later::markReported);
      return this;
    }
  }

  private record DeferredReport(CompletableFuture<Void> reported) implements IdempotencyRecord {
    @Override
    public void afterwards(Runnable action) {
      var unused = reported.thenRun(action);
    }
  }

  private final Map<Long, PendingError> byHandle = new ConcurrentHashMap<>();

  /** Runs the sync of a write, and keeps its error. */
  CompletionStage<Result<Done>> track(long handle, Supplier<CompletionStage<Result<Done>>> sync) {
    CompletableFuture<Void> reported = new CompletableFuture<>();
    return new DeferredReport(reported)
        .during(sync)
        .whenComplete(
            (outcome, failure) -> {
              Result<Done> result = failure == null ? outcome : Result.failed(Errno.EIO);
              if (result instanceof Result.Failed<Done>) {
                byHandle.merge(handle, new PendingError(result, reported), PendingError::merge);
              } else {
                reported.complete(null);
              }
            });
  }

  /** Removes the handle's error, with which the caller must answer the request. */
  Optional<Result<Done>> take(long handle, FuseRequest request) {
    Optional<PendingError> pending = Optional.ofNullable(byHandle.remove(handle));
    pending.ifPresent(p -> request.onReplied(p::markReported));
    return pending.map(PendingError::error);
  }

  /** Returns the error for a close, which leaves it for the handle's other descriptors. */
  Optional<Result<Done>> peek(long handle) {
    return Optional.ofNullable(byHandle.get(handle)).map(PendingError::error);
  }

  /** Drops the error, which the handle's last close has reported. */
  void released(long handle) {
    Optional.ofNullable(byHandle.remove(handle)).ifPresent(PendingError::markReported);
  }
}
