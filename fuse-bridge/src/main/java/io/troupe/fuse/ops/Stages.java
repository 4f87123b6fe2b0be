package io.troupe.fuse.ops;

import io.troupe.actors.errors.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Chains the steps of an operation. */
final class Stages {
  private Stages() {}

  /** Runs the next step if the first has succeeded, and otherwise passes its failure on. */
  static <T, U> CompletionStage<Result<U>> then(
      CompletionStage<Result<T>> first, Function<T, CompletionStage<Result<U>>> next) {
    return first.thenCompose(
        result ->
            switch (result) {
              case Result.Ok<T>(T value) -> next.apply(value);
              case Result.Failed<T> f -> CompletableFuture.<Result<U>>completedFuture(f.as());
            });
  }
}
