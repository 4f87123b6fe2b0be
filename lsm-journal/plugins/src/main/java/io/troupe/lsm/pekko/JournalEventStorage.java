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
final class JournalEventStorage {
  private final Store store;
  private final EventJournalIndexLayout indices;
  private final JournalEventFormat format;
  private final QueryOffsetSequencer order;
  private final Signals signals;
  private final EntityCommitRouteRegistry commitRouteRegistry;
  private final Executor blocking;
  private final boolean indexed;
  private final PerEntityTaskQueue perEntityTaskQueue;
  private final LatestRevisionCache<Long> latestRevisionCache = new LatestRevisionCache<>();

  /**
   * Creates the storage.
   *
   * @param indexed whether to maintain the query indices
   */
  JournalEventStorage(
      Store store,
      JournalEventFormat format,
      QueryOffsetSequencer order,
      Signals signals,
      EntityCommitRouteRegistry commitRouteRegistry,
      Executor blocking,
      boolean indexed) {
    this.store = store;
    this.indices = EventJournalIndexLayout.of(store);
    this.format = format;
    this.order = order;
    this.signals = signals;
    this.commitRouteRegistry = commitRouteRegistry;
    this.blocking = blocking;
    this.indexed = indexed;
    this.perEntityTaskQueue = new PerEntityTaskQueue(blocking);
  }

  /**
   * Commits the serializable writes, atomically per persistence id. Completes with a rejection
   * cause for each write that cannot be serialized. Fails if the store fails or another writer has
   * already used a sequence number.
   */
  CompletionStage<List<Optional<Exception>>> write(Iterable<AtomicWrite> writes) {
    long now = System.currentTimeMillis();
    List<Optional<Exception>> rejections = new ArrayList<>();
    Map<String, List<SerializedJournalEventBatch>> byId = new LinkedHashMap<>();
    for (AtomicWrite write : writes) {
      Optional<Exception> rejection = Optional.empty();
      try {
        SerializedJournalEventBatch prepared =
            SerializedJournalEventBatch.of(store, format, write, now);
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

  private CompletionStage<Long> commit(String id, List<SerializedJournalEventBatch> writes) {
    return perEntityTaskQueue.submit(
        id,
        () ->
            commitRouteRegistry.write(
                id,
                route ->
                    loadHighestSequenceNr(id, route)
                        .thenCompose(before -> commit(id, route, writes, before))));
  }

  private CompletionStage<Long> commit(
      String id,
      Optional<CommitRoute> route,
      List<SerializedJournalEventBatch> writes,
      long before) {
    long lowest = writes.getFirst().lowestSequenceNr();
    if (lowest <= before) {
      // Only a second writer can send a stale sequence number. Accepting it would overwrite an
      // event.
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "another writer has written "
                  + id
                  + " up to "
                  + before
                  + "; refused the event with sequence number "
                  + lowest));
    }
    long highest = writes.getLast().highestSequenceNr();
    Runnable notifyQueries = () -> notifyQueries(id, writes);
    if (route.isPresent()) {
      List<RecordChangeSet> changes =
          writes.stream().map(SerializedJournalEventBatch::changes).toList();
      return RecordChangeSet.commit(route.get(), batch(id, writes, before, 0), changes)
          .thenApply(
              sequence -> {
                notifyQueries.run();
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
      commit =
          order.commit(count, first -> batch(id, writes, before, first), durability, notifyQueries);
    } else {
      commit = store.commit(batch(id, writes, before, 0), durability);
    }
    return commit
        .thenApply(
            sequence -> {
              latestRevisionCache.put(id, highest);
              if (!indexed) {
                notifyQueries.run();
              }
              return highest;
            })
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                latestRevisionCache.invalidate(id);
              }
            });
  }

  private WriteBatch batch(
      String id, List<SerializedJournalEventBatch> writes, long before, long firstOrdinal) {
    WriteBatch batch = new WriteBatch();
    long ordinal = firstOrdinal;
    byte[] plain = PersistenceKeyCodec.plain(id);
    int slice = EntitySliceRange.of(id);
    for (SerializedJournalEventBatch write : writes) {
      for (SerializedJournalEventBatch.Event event : write.events()) {
        if (indexed) {
          JournalEventFormat.setOrdinal(event.record(), ordinal);
          batch.put(
              indices.log(),
              PersistenceKeyCodec.ordinal(ordinal),
              EntitySliceRange.entry(slice, event.key()));
          for (String tag : event.tags()) {
            batch.put(indices.tags(), PersistenceKeyCodec.numbered(tag, ordinal), event.key());
          }
          ordinal++;
        }
        batch.put(indices.events(), event.key(), event.record());
      }
      write.changes().addTo(batch);
    }
    if (indexed && before == 0) {
      batch.put(indices.ids(), PersistenceKeyCodec.ordinal(firstOrdinal), plain);
    }
    return batch.put(
        indices.highest(),
        plain,
        PersistenceKeyCodec.ordinal(writes.getLast().highestSequenceNr()));
  }

  private void notifyQueries(String id, List<SerializedJournalEventBatch> writes) {
    if (signals.isIdle()) {
      return;
    }
    signals.raise(new Topic.Anything());
    signals.raise(new Topic.OfId(id));
    for (SerializedJournalEventBatch write : writes) {
      for (SerializedJournalEventBatch.Event event : write.events()) {
        event.tags().forEach(tag -> signals.raise(new Topic.OfTag(tag)));
      }
    }
  }

  /**
   * Returns the highest sequence number ever written, or 0, after the id's in-flight writes
   * complete.
   */
  CompletionStage<Long> highestSequenceNr(String id) {
    return perEntityTaskQueue.submit(
        id,
        () -> {
          Optional<CommitRoute> route = commitRouteRegistry.of(id);
          CompletionStage<Long> head = loadHighestSequenceNr(id, route);
          return route.isPresent()
              ? head
              : head.thenApply(
                  highest -> {
                    latestRevisionCache.put(id, highest);
                    return highest;
                  });
        });
  }

  private CompletionStage<Long> loadHighestSequenceNr(String id, Optional<CommitRoute> route) {
    Optional<Long> known = route.isPresent() ? Optional.empty() : latestRevisionCache.get(id);
    return known
        .map(highest -> (CompletionStage<Long>) CompletableFuture.completedFuture(highest))
        .orElseGet(
            () -> CompletableFuture.supplyAsync(() -> number(indices.highest(), id), blocking));
  }

  private long number(Index index, String id) {
    return store
        .get(index, PersistenceKeyCodec.plain(id))
        .map(PersistenceKeyCodec::number)
        .orElse(0L);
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
          try (Cursor c =
              store.cursor(
                  indices.events(), PersistenceKeyCodec.range(id, Math.max(0, from), to))) {
            while (left-- > 0 && c.next()) {
              consumer.accept(format.decode(c.key(), c.value()));
            }
          }
        },
        blocking);
  }

  /** Deletes events and their entries in the indices; the highest sequence number stays. */
  CompletionStage<Void> deleteTo(String id, long to) {
    return highestSequenceNr(id)
        .thenComposeAsync(
            highest ->
                commitRouteRegistry.write(id, route -> delete(id, route, Math.min(to, highest))),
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
    return new JournalEventDeleter(store, indices, commit, id, to, blocking).runFrom(from);
  }
}
