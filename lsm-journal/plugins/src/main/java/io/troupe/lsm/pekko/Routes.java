package io.troupe.lsm.pekko;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** Who commits for which persistence id. Thread-safe. */
final class Routes {
  /** Writes for this store whose routes were asked for in one time, until that was closed. */
  private static final class Period {
    /** One more than are under way, as long as it is open. */
    private final AtomicLong underWay = new AtomicLong(1);

    private final CompletableFuture<Void> over = new CompletableFuture<>();

    boolean enter() {
      return underWay.getAndUpdate(n -> n == 0 ? 0 : n + 1) > 0;
    }

    void leave() {
      if (underWay.decrementAndGet() == 0) {
        over.complete(null);
      }
    }
  }

  private final boolean indexed;
  private CompletableFuture<Void> earlierWrites = CompletableFuture.allOf();
  private volatile Period period = new Period();
  private volatile Function<String, Optional<CommitRoute>> byPersistenceId = id -> Optional.empty();

  /**
   * @param indexed whether the indices of the queries are written: ordinals are those of one store,
   *     and nobody else can commit them
   */
  Routes(boolean indexed) {
    this.indexed = indexed;
  }

  synchronized void set(Function<String, Optional<CommitRoute>> deciding) {
    byPersistenceId = deciding;
  }

  synchronized void add(Function<String, Optional<CommitRoute>> deciding) {
    Function<String, Optional<CommitRoute>> before = byPersistenceId;
    byPersistenceId = id -> before.apply(id).or(() -> deciding.apply(id));
  }

  /**
   * Writes something for an id.
   *
   * @param write given the route of the id, as {@link #of}
   */
  <T> CompletionStage<T> write(
      String id, Function<Optional<CommitRoute>, CompletionStage<T>> write) {
    Period now = period;
    while (!now.enter()) {
      now = period;
    }
    Period entered = now;
    CompletionStage<T> written;
    try {
      written = write.apply(of(id));
    } catch (RuntimeException e) {
      entered.leave();
      throw e;
    }
    return written.whenComplete((done, failure) -> entered.leave());
  }

  /** Done when nothing is under way any more that may have gone by routes of before. */
  synchronized CompletionStage<Void> settled() {
    Period before = period;
    period = new Period();
    before.leave();
    earlierWrites = CompletableFuture.allOf(earlierWrites, before.over);
    return earlierWrites.copy();
  }

  /** Whether the id has a route that {@linkplain CommitRoute#readsStateInline reads inline}. */
  boolean readsStateInline(String id) {
    return byPersistenceId.apply(id).filter(CommitRoute::readsStateInline).isPresent();
  }

  /**
   * The route of an id; empty when its changes are for this store. To be asked before anything is
   * read of what the changes rest on.
   *
   * @throws IllegalStateException when it has a route that cannot be gone
   */
  Optional<CommitRoute> of(String id) {
    Optional<CommitRoute> route = byPersistenceId.apply(id);
    if (indexed && route.isPresent()) {
      throw new IllegalStateException(
          id
              + " is not committed in this store alone, which lsm-journal.query-index = on needs:"
              + " its ordinals belong to one store. Turn it off");
    }
    return route;
  }
}
