package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import java.util.Iterator;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Waits for asynchronous calls, and overlaps blocking ones. */
final class BlockingCalls {
  /** Hides the latency of metadata requests without crowding out other clients. */
  static final int CONCURRENCY = 32;

  private BlockingCalls() {}

  /** Returns the call's value, or throws its {@link FsException}. */
  static <T> T await(CompletionStage<Result<T>> call) {
    return resultOf(call).orThrow();
  }

  static <T> Result<T> resultOf(CompletionStage<Result<T>> call) {
    return call.toCompletableFuture().join();
  }

  /** Like {@link #await}, but returns empty if the file does not exist. */
  static <T> Optional<T> awaitIfExists(CompletionStage<Result<T>> call) {
    Result<T> result = resultOf(call);
    return result instanceof Result.Failed<T> f
            && (f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE)
        ? Optional.empty()
        : Optional.of(result.orThrow());
  }

  static <T> Stream<T> stream(Iterator<T> items) {
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(items, Spliterator.ORDERED), false);
  }

  /** Applies a blocking function to several items at a time, and keeps their order. */
  static <T, R> Stream<R> mapConcurrently(Stream<T> items, Function<T, R> function) {
    return items.gather(Gatherers.mapConcurrent(CONCURRENCY, function));
  }

  /** Runs a step, and adds the path to its failure. */
  static <T> T atPath(String path, Supplier<T> step) {
    try {
      return step.get();
    } catch (FsException e) {
      FsException named =
          new FsException(
              e.errno(),
              FileNameTextEncoding.escape(path) + (e.detail().isEmpty() ? "" : ": " + e.detail()));
      named.initCause(e);
      throw named;
    }
  }
}
