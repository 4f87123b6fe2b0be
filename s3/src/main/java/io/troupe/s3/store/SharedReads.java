package io.troupe.s3.store;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Lets concurrent callers share one read of the same thing. A caller never gets the result of a
 * read that began before its call, so the result is as current as that of its own read.
 * Thread-safe.
 */
public final class SharedReads<K, V> {
  /** For each key with a read in flight, the result of the next read if a caller waits for one. */
  private final Map<K, Optional<CompletableFuture<V>>> next = new HashMap<>();

  /**
   * Starts a read, or joins the one that will follow the read in flight.
   *
   * @param reader must not block, and must be equivalent for all callers
   */
  CompletableFuture<V> read(K key, Function<K, CompletableFuture<V>> reader) {
    CompletableFuture<V> result = new CompletableFuture<>();
    synchronized (this) {
      Optional<CompletableFuture<V>> waiting = next.putIfAbsent(key, Optional.empty());
      if (waiting != null) {
        CompletableFuture<V> shared = waiting.orElse(result);
        next.put(key, Optional.of(shared));
        return shared;
      }
    }
    start(key, reader, result);
    return result;
  }

  private void start(K key, Function<K, CompletableFuture<V>> reader, CompletableFuture<V> result) {
    var unused =
        CompletableFuture.completedFuture(key)
            .thenCompose(reader)
            .whenComplete(
                (value, failure) -> {
                  takeNext(key).ifPresent(following -> start(key, reader, following));
                  if (failure == null) {
                    result.complete(value);
                  } else {
                    result.completeExceptionally(failure);
                  }
                });
  }

  private synchronized Optional<CompletableFuture<V>> takeNext(K key) {
    Optional<CompletableFuture<V>> waiting = next.getOrDefault(key, Optional.empty());
    if (waiting.isPresent()) {
      next.put(key, Optional.empty());
    } else {
      next.remove(key);
    }
    return waiting;
  }
}
