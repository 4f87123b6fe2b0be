package io.troupe.gateway.fs;

import io.troupe.gateway.actor.GatewayActorRunner;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Returns a result from the gateway actor, so that the caller's own code runs outside the actor.
 */
final class PendingCall<T> {
  final IdempotencyRecord memo = IdempotencyRecord.ofCall();
  private final CompletableFuture<T> result = new CompletableFuture<>();

  /** The calling thread, until it has taken the result. */
  private @Nullable Thread sender = Thread.currentThread();

  /** To be called by the sender, after it has sent the message. */
  CompletionStage<T> takeResult() {
    sender = null;
    return result;
  }

  void completeWith(CompletableFuture<T> outcome) {
    if (outcome.isDone()
        && !outcome.isCompletedExceptionally()
        && Thread.currentThread().equals(sender)) {
      result.complete(outcome.resultNow()); // no continuation can be attached yet
    } else {
      var unused =
          outcome.whenComplete(
              (value, failure) -> GatewayActorRunner.outside(() -> answer(value, failure)));
    }
  }

  /** The thread may be within another call, whose record the continuation must not see. */
  private void answer(T value, @Nullable Throwable failure) {
    if (IdempotencyRecord.OF_CALL.isBound()) {
      ScopedValue.where(IdempotencyRecord.OF_CALL, IdempotencyRecord.NONE)
          .run(() -> complete(result, value, failure));
    } else {
      complete(result, value, failure);
    }
  }

  static <T> void complete(CompletableFuture<T> future, T value, @Nullable Throwable failure) {
    if (failure == null) {
      future.complete(value);
    } else {
      future.completeExceptionally(failure);
    }
  }
}
