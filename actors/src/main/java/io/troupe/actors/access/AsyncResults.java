package io.troupe.actors.access;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Helpers for chaining asynchronous checks until the first one fails. */
public final class AsyncResults {
  private AsyncResults() {}

  public static <T> CompletionStage<Result<T>> ok(T value) {
    return CompletableFuture.completedFuture(Result.ok(value));
  }

  public static <T> CompletionStage<Result<T>> failed(Errno errno, String detail) {
    return CompletableFuture.completedFuture(Result.failed(errno, detail));
  }

  public static <T> CompletionStage<Result<T>> denied(String detail) {
    return failed(Errno.EACCES, detail);
  }

  public static <T> CompletionStage<Result<T>> okIf(boolean isAllowed, T value, Errno otherwise) {
    return isAllowed ? ok(value) : failed(otherwise, "");
  }

  public static <T, U> CompletionStage<Result<U>> then(
      CompletionStage<Result<T>> first, Function<T, CompletionStage<Result<U>>> next) {
    return first.thenCompose(
        result ->
            switch (result) {
              case Result.Ok<T>(T value) -> next.apply(value);
              case Result.Failed<T> f -> CompletableFuture.completedFuture(f.as());
            });
  }
}
