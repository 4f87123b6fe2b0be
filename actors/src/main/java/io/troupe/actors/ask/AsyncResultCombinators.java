package io.troupe.actors.ask;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Chains asynchronous steps that return a {@link Result}. A failure skips the remaining steps.
 *
 * <p>{@link Step} and {@link Mapping} are themselves the functions that a stage calls, so {@link
 * #then} and {@link #map} allocate no more than {@code thenCompose} and {@code thenApply}.
 */
@SuppressWarnings("FunctionalInterfaceMethodChanged") // a decorator would allocate
public final class AsyncResultCombinators {
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  /** An asynchronous step that follows a success. */
  @FunctionalInterface
  public interface Step<T, U> extends Function<Result<T>, CompletionStage<Result<U>>> {
    CompletionStage<Result<U>> onOk(T value);

    @Override
    default CompletionStage<Result<U>> apply(Result<T> result) {
      return result instanceof Result.Failed<T> f
          ? CompletableFuture.completedFuture(f.as())
          : onOk(result.orThrow());
    }
  }

  /** A conversion of a successful value. */
  @FunctionalInterface
  public interface Mapping<T, U> extends Function<Result<T>, Result<U>> {
    U onOk(T value);

    @Override
    default Result<U> apply(Result<T> result) {
      return result instanceof Result.Failed<T> f ? f.as() : Result.ok(onOk(result.orThrow()));
    }
  }

  private AsyncResultCombinators() {}

  public static CompletionStage<Result<Done>> done() {
    return CompletableFuture.completedFuture(DONE);
  }

  public static <T> CompletionStage<Result<T>> ok(T value) {
    return CompletableFuture.completedFuture(Result.ok(value));
  }

  public static <T> CompletionStage<Result<T>> failed(Errno errno, String detail) {
    return CompletableFuture.completedFuture(Result.failed(errno, detail));
  }

  public static <T> CompletionStage<Result<T>> failed(Errno errno) {
    return failed(errno, "");
  }

  public static <T> CompletionStage<Result<T>> denied(String detail) {
    return failed(Errno.EACCES, detail);
  }

  public static <T> CompletionStage<Result<T>> okIf(boolean isAllowed, T value, Errno otherwise) {
    return isAllowed ? ok(value) : failed(otherwise, "");
  }

  public static <T, U> CompletionStage<Result<U>> then(
      CompletionStage<Result<T>> first, Step<T, U> next) {
    return first.thenCompose(next);
  }

  public static <T, U> CompletionStage<Result<U>> map(
      CompletionStage<Result<T>> first, Mapping<T, U> mapping) {
    return first.thenApply(mapping);
  }

  /** Continues with the fallback after a failure with that error. Other results pass through. */
  public static <T> CompletionStage<Result<T>> recover(
      CompletionStage<Result<T>> first,
      Errno errno,
      Function<Result.Failed<T>, CompletionStage<Result<T>>> fallback) {
    return first.thenCompose(
        result ->
            result instanceof Result.Failed<T> f && f.errno() == errno
                ? fallback.apply(f)
                : CompletableFuture.completedFuture(result));
  }

  /** Completes when both stages have. If both fail, the result is the failure of {@code first}. */
  public static CompletionStage<Result<Done>> both(
      CompletionStage<Result<Done>> first, CompletionStage<Result<Done>> second) {
    return first.thenCombine(second, (a, b) -> a instanceof Result.Ok<Done> ? b : a);
  }

  /** Completes when all stages have, with the first failure in the list if there is one. */
  public static CompletionStage<Result<Done>> allOf(List<CompletionStage<Result<Done>>> stages) {
    CompletionStage<Result<Done>> all = done();
    for (CompletionStage<Result<Done>> stage : stages) {
      all = both(all, stage);
    }
    return all;
  }
}
