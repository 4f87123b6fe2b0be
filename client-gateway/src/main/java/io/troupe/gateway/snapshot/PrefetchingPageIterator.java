package io.troupe.gateway.snapshot;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A blocking iterator over the items of pages. It requests each page while the previous one is
 * consumed.
 */
final class PrefetchingPageIterator<T> implements Iterator<T> {
  /** Some items, and the request for the following page unless this is the last. */
  record Page<T>(List<T> items, Optional<Supplier<CompletionStage<Result<Page<T>>>>> next) {}

  private Iterator<T> current = Collections.emptyIterator();
  private Optional<CompletionStage<Result<Page<T>>>> requested;

  PrefetchingPageIterator(CompletionStage<Result<Page<T>>> first) {
    this.requested = Optional.of(first);
  }

  /** Waits for a result, and throws a failure as an {@link FsException}. */
  static <T> T await(CompletionStage<Result<T>> stage) {
    CallerRunsThread.beforeWaiting();
    return stage.toCompletableFuture().join().orThrow();
  }

  @Override
  public boolean hasNext() {
    while (!current.hasNext() && requested.isPresent()) {
      Page<T> page = await(requested.get());
      current = page.items().iterator();
      requested = page.next().map(Supplier::get);
    }
    return current.hasNext();
  }

  @Override
  public T next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return current.next();
  }
}
