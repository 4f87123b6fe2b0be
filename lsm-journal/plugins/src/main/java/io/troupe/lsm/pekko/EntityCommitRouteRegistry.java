package io.troupe.lsm.pekko;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** Maps persistence ids to their commit routes. Thread-safe. */
final class EntityCommitRouteRegistry {
  /**
   * Counts the writes that looked up their route between two calls of {@link
   * EntityCommitRouteRegistry#drainInFlightWrites}.
   */
  private static final class WriteGeneration {
    /** The number of in-flight writes, plus one while this generation is current. */
    private final AtomicLong inFlight = new AtomicLong(1);

    private final CompletableFuture<Void> drained = new CompletableFuture<>();

    boolean enter() {
      return inFlight.getAndUpdate(n -> n == 0 ? 0 : n + 1) > 0;
    }

    void leave() {
      if (inFlight.decrementAndGet() == 0) {
        drained.complete(null);
      }
    }
  }

  private final boolean indexed;
  private CompletableFuture<Void> earlierWrites = CompletableFuture.allOf();
  private volatile WriteGeneration writeGeneration = new WriteGeneration();
  private volatile Function<String, Optional<CommitRoute>> byPersistenceId = id -> Optional.empty();

  /**
   * Creates a registry without routes.
   *
   * @param indexed whether the query indices are on. This rules out routes, because ordinals are
   *     local to one store
   */
  EntityCommitRouteRegistry(boolean indexed) {
    this.indexed = indexed;
  }

  synchronized void set(Function<String, Optional<CommitRoute>> resolver) {
    byPersistenceId = resolver;
  }

  synchronized void add(Function<String, Optional<CommitRoute>> resolver) {
    Function<String, Optional<CommitRoute>> before = byPersistenceId;
    byPersistenceId = id -> before.apply(id).or(() -> resolver.apply(id));
  }

  /**
   * Runs a write and tracks it as in flight.
   *
   * @param write receives the id's route, as returned by {@link #of}
   */
  <T> CompletionStage<T> write(
      String id, Function<Optional<CommitRoute>, CompletionStage<T>> write) {
    WriteGeneration now = writeGeneration;
    while (!now.enter()) {
      now = writeGeneration;
    }
    WriteGeneration entered = now;
    CompletionStage<T> written;
    try {
      written = write.apply(of(id));
    } catch (RuntimeException e) {
      entered.leave();
      throw e;
    }
    return written.whenComplete((done, failure) -> entered.leave());
  }

  /** Completes when the writes that may have used earlier routes have finished. */
  synchronized CompletionStage<Void> drainInFlightWrites() {
    WriteGeneration before = writeGeneration;
    writeGeneration = new WriteGeneration();
    before.leave();
    earlierWrites = CompletableFuture.allOf(earlierWrites, before.drained);
    return earlierWrites.copy();
  }

  /** Whether the id has a route that {@linkplain CommitRoute#readsStateInline reads inline}. */
  boolean readsStateInline(String id) {
    return byPersistenceId.apply(id).filter(CommitRoute::readsStateInline).isPresent();
  }

  /**
   * Returns an id's route, or empty for local commits. Call before reading any state that the write
   * depends on.
   *
   * @throws IllegalStateException if the id has a route while the query indices are on
   */
  Optional<CommitRoute> of(String id) {
    Optional<CommitRoute> route = byPersistenceId.apply(id);
    if (indexed && route.isPresent()) {
      throw new IllegalStateException(
          id
              + " has a commit route, which is incompatible with lsm-journal.query-index = on:"
              + " query offsets are local to one store. Turn the setting off");
    }
    return route;
  }
}
