package io.troupe.lsm.pekko;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.follow.Signals;
import io.troupe.lsm.pekko.follow.Topic;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.persistence.AtomicWrite;

/**
 * Stores the events of all journal plugins that share one store.
 *
 * <p>An entity's write becomes one batch, with its events, their record changes, the highest
 * sequence number and the query index entries. Concurrent writes share a sync through the store's
 * group commit. If the id has a {@link CommitRoute}, the batch is committed through it.
 */
final class Events {
  private final Store store;
  private final EventIndices indices;
  private final EventFormat format;
  private final CommitOrder order;
  private final Signals signals;
  private final Routes routes;
  private final Executor blocking;
  private final boolean indexed;
  private final Turns turns;
  private final Heads<Long> heads = new Heads<>();

  /**
   * Creates the storage.
   *
   * @param indexed whether to maintain the query indices
   */
  Events(
      Store store,
      EventFormat format,
      CommitOrder order,
      Signals signals,
      Routes routes,
      Executor blocking,
      boolean indexed) {
    this.store = store;
    this.indices = EventIndices.of(store);
    this.format = format;
    this.order = order;
    this.signals = signals;
    this.routes = routes;
    this.blocking = blocking;
    this.indexed = indexed;
    this.turns = new Turns(blocking);
  }

  /**
   * Commits the serializable writes, atomically per persistence id. Completes with a rejection
   * cause for each write that cannot be serialized. Fails if the store fails or another writer has
   * already used a sequence number.
   */
  CompletionStage<List<Optional<Exception>>> write(Iterable<AtomicWrite> writes) {
    long now = System.currentTimeMillis();
    List<Optional<Exception>> rejections = new ArrayList<>();
    Map<String, List<PreparedWrite>> byId = new LinkedHashMap<>();
    for (AtomicWrite write : writes) {
      Optional<Exception> rejection = Optional.empty();
      try {
        PreparedWrite prepared = PreparedWrite.of(store, format, write, now);
        byId.computeIfAbsent(write.persistenceId(), id -> new ArrayList<>(1)).add(prepared);
      } catch (Exception e) {
        // Pekko's journal contract: reject serialization failures, and nothing else.
        rejection = Optional.of(e);
      }
      rejections.add(rejection);
    }
    List<CompletionStage<Long>> commits = new ArrayList<>(1);
    byId.forEach((id, prepared) -> commits.add(commit(id, prepared)));
    return switch (commits.size()) {
      case 0 -> CompletableFuture.completedFuture(rejections);
      case 1 -> commits.getFirst().thenApply(highest -> rejections);
      default ->
          CompletableFuture.allOf(
                  commits.stream()
                      .map(CompletionStage::toCompletableFuture)
                      .toArray(CompletableFuture<?>[]::new))
              .thenApply(done -> rejections);
    };
  }

  private CompletionStage<Long> commit(String id, List<PreparedWrite> writes) {
    return turns.take(
        id,
        () ->
            routes.write(
                id,
                route -> head(id, route).thenCompose(before -> commit(id, route, writes, before))));
  }

  private CompletionStage<Long> commit(
      String id, Optional<CommitRoute> route, List<PreparedWrite> writes, long before) {
    long lowest = writes.getFirst().lowestSequenceNr();
    if (lowest <= before) {
      // Only a second writer can send a stale sequence number. Accepting it would overwrite an
      // event.
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "another writer has written " + id + " up to " + before + "; refused " + lowest));
    }
    long highest = writes.getLast().highestSequenceNr();
    Runnable raise = () -> raise(id, writes);
    if (route.isPresent()) {
      List<RecordBatch> changes = writes.stream().map(PreparedWrite::changes).toList();
      return RecordBatch.commit(route.get(), batch(id, writes, before, 0), changes)
          .thenApply(
              sequence -> {
                raise.run();
                return highest;
              });
    }
    Durability durability =
        writes.stream()
            .map(w -> w.changes().durability())
            .reduce(Durability.OS, Durability::strictest);
    CompletionStage<Long> commit;
    if (indexed) {
      int count = writes.stream().mapToInt(w -> w.events().size()).sum();
      commit = order.commit(count, first -> batch(id, writes, before, first), durability, raise);
    } else {
      commit = store.commit(batch(id, writes, before, 0), durability);
    }
    return commit
        .thenApply(
            sequence -> {
              heads.put(id, highest);
              if (!indexed) {
                raise.run();
              }
              return highest;
            })
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                heads.forget(id);
              }
            });
  }

  private WriteBatch batch(String id, List<PreparedWrite> writes, long before, long firstOrdinal) {
    WriteBatch batch = new WriteBatch();
    long ordinal = firstOrdinal;
    byte[] plain = Keys.plain(id);
    int slice = Slices.of(id);
    for (PreparedWrite write : writes) {
      for (PreparedWrite.Event event : write.events()) {
        if (indexed) {
          EventFormat.stamp(event.record(), ordinal);
          batch.put(indices.log(), Keys.ordinal(ordinal), Slices.entry(slice, event.key()));
          for (String tag : event.tags()) {
            batch.put(indices.tags(), Keys.numbered(tag, ordinal), event.key());
          }
          ordinal++;
        }
        batch.put(indices.events(), event.key(), event.record());
      }
      write.changes().addTo(batch);
    }
    if (indexed && before == 0) {
      batch.put(indices.ids(), Keys.ordinal(firstOrdinal), plain);
    }
    return batch.put(indices.highest(), plain, Keys.ordinal(writes.getLast().highestSequenceNr()));
  }

  private void raise(String id, List<PreparedWrite> writes) {
    if (signals.isIdle()) {
      return;
    }
    signals.raise(new Topic.Anything());
    signals.raise(new Topic.OfId(id));
    for (PreparedWrite write : writes) {
      for (PreparedWrite.Event event : write.events()) {
        event.tags().forEach(tag -> signals.raise(new Topic.OfTag(tag)));
      }
    }
  }

  /**
   * Returns the highest sequence number ever written, or 0, after the id's in-flight writes
   * complete.
   */
  CompletionStage<Long> highest(String id) {
    return turns.take(
        id,
        () -> {
          Optional<CommitRoute> route = routes.of(id);
          CompletionStage<Long> head = head(id, route);
          return route.isPresent()
              ? head
              : head.thenApply(
                  highest -> {
                    heads.put(id, highest);
                    return highest;
                  });
        });
  }

  private CompletionStage<Long> head(String id, Optional<CommitRoute> route) {
    Optional<Long> known = route.isPresent() ? Optional.empty() : heads.get(id);
    return known
        .map(highest -> (CompletionStage<Long>) CompletableFuture.completedFuture(highest))
        .orElseGet(
            () -> CompletableFuture.supplyAsync(() -> number(indices.highest(), id), blocking));
  }

  private long number(Index index, String id) {
    return store.get(index, Keys.plain(id)).map(Keys::number).orElse(0L);
  }

  /** Replays an id's events with a single cursor. */
  CompletionStage<Void> replay(
      String id, long from, long to, long max, Consumer<StoredEvent> consumer) {
    return CompletableFuture.runAsync(
        () -> {
          if (max <= 0 || to < from) {
            return;
          }
          long left = max;
          try (Cursor c = store.cursor(indices.events(), Keys.range(id, Math.max(0, from), to))) {
            while (left-- > 0 && c.next()) {
              consumer.accept(format.decode(c.key(), c.value()));
            }
          }
        },
        blocking);
  }

  /** Deletes events and their entries in the indices; the highest sequence number stays. */
  CompletionStage<Void> deleteTo(String id, long to) {
    return highest(id)
        .thenComposeAsync(
            highest -> routes.write(id, route -> delete(id, route, Math.min(to, highest))),
            blocking);
  }

  private CompletionStage<Void> delete(String id, Optional<CommitRoute> route, long to) {
    Function<WriteBatch, CompletionStage<Long>> commit =
        route
            .<Function<WriteBatch, CompletionStage<Long>>>map(
                r -> batch -> r.commit(batch.reclaiming()))
            .orElse(order::delete);
    // Resume after the previous deletion, to avoid scanning its tombstones.
    long from = number(indices.deleted(), id) + 1;
    return new EventDeletion(store, indices, commit, id, to, blocking).runFrom(from);
  }
}
