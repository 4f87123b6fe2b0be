package io.troupe.lsm.pekko.follow;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Strips the {@code CompletionException} wrapper from a stage's failure, so that callers see the
 * cause.
 */
public final class CompletionExceptionUnwrapper {
  private CompletionExceptionUnwrapper() {}

  public static <T> CompletionStage<T> stage(CompletionStage<T> wrapped) {
    CompletableFuture<T> plain = new CompletableFuture<>();
    wrapped.whenComplete(
        (value, failure) -> {
          if (failure == null) {
            plain.complete(value);
          } else {
            Throwable cause = failure.getCause();
            plain.completeExceptionally(
                failure instanceof CompletionException && cause != null ? cause : failure);
          }
        });
    return plain;
  }
}
