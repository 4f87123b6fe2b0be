package io.troupe.lsm.pekko;

import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.DurableStateFormat.Header;
import io.troupe.lsm.pekko.DurableStateFormat.StoredState;
import io.troupe.lsm.pekko.follow.Signals;
import io.troupe.lsm.pekko.follow.Topic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.pekko.persistence.state.exception.DeleteRevisionException;

/**
 * Stores the durable states of all Java and Scala plugins that share one store. A state, its record
 * changes and its query index entries form one batch.
 *
 * <p>An entity is its state's only writer and knows the revision, so the revision check only guards
 * against a second writer. It runs before the commit, serialized per id, because a {@link
 * CommitRoute} does not accept preconditions.
 */
final class DurableStateStorage {
  private static final Executor INLINE = Runnable::run;
  private static final StoredState ABSENT = new StoredState(Header.NONE, 0, Optional.empty());

  private final Store store;
  private final DurableStateIndexLayout indices;
  private final DurableStateFormat format;
  private final QueryOffsetSequencer order;
  private final Signals signals;
  private final EntityCommitRouteRegistry commitRouteRegistry;
  private final Executor blocking;
  private final boolean indexed;
  private final PerEntityTaskQueue perEntityTaskQueue;
  private final LatestRevisionCache<Header> latestRevisionCache = new LatestRevisionCache<>();
  private final Map<String, StateMapping> mappings = new ConcurrentHashMap<>();

  /**
   * Creates the storage.
   *
   * @param indexed whether to maintain the query indices
   */
  DurableStateStorage(
      Store store,
      DurableStateFormat format,
      QueryOffsetSequencer order,
      Signals signals,
      EntityCommitRouteRegistry commitRouteRegistry,
      Executor blocking,
      boolean indexed) {
    this.store = store;
    this.indices = DurableStateIndexLayout.of(store);
    this.format = format;
    this.order = order;
    this.signals = signals;
    this.commitRouteRegistry = commitRouteRegistry;
    this.blocking = blocking;
    this.indexed = indexed;
    this.perEntityTaskQueue = new PerEntityTaskQueue(blocking);
  }

  void map(String entityType, StateMapping mapping) {
    mappings.put(entityType, mapping);
  }

  private Optional<StateMapping> mappingOf(String id) {
    int end = id.indexOf('|');
    return Optional.ofNullable(mappings.get(end < 0 ? id : id.substring(0, end)));
  }

  /** Reads a state after the id's in-flight operations complete. */
  CompletionStage<StoredState> get(String id) {
    return perEntityTaskQueue.submit(
        id,
        executorOf(id),
        () -> {
          Optional<StateMapping> mapping = mappingOf(id);
          boolean hasOwnRecord = mapping.map(StateMapping::hasOwnRecord).orElse(true);
          Optional<CommitRoute> route =
              hasOwnRecord ? commitRouteRegistry.of(id) : Optional.empty();
          return CompletableFuture.supplyAsync(
              () -> {
                StoredState own = hasOwnRecord ? read(id, route) : ABSENT;
                return mapping
                    .map(m -> new StoredState(own.head(), 0, m.read(id, own.value())))
                    .orElse(own);
              },
              executorOf(id));
        });
  }

  /** Returns the executor for an id's reads and queued operations. */
  private Executor executorOf(String id) {
    return work -> (readsInline(id) ? INLINE : blocking).execute(work);
  }

  private boolean readsInline(String id) {
    return mappingOf(id).filter(StateMapping::readsInline).isPresent()
        || commitRouteRegistry.readsStateInline(id);
  }

  private Index indexOf(Optional<CommitRoute> route) {
    return route.isPresent() ? store.index(route.get().stateIndex()) : indices.states();
  }

  private StoredState read(String id, Optional<CommitRoute> route) {
    StoredState stored =
        store
            .get(indexOf(route), PersistenceKeyCodec.plain(id))
            .map(record -> format.decode(id, record))
            .orElse(ABSENT);
    if (route.isEmpty()) {
      latestRevisionCache.put(id, stored.head());
    }
    return stored;
  }

  /** Writes a state. Fails with the serializer's exception if it cannot be serialized. */
  CompletionStage<Void> put(String id, long revision, Object value, String tag) {
    Optional<StateMapping> mapping = mappingOf(id);
    return inOrder(
        id,
        () ->
            mapping
                .flatMap(m -> m.write(id, value))
                .orElseGet(() -> putOwn(id, revision, value, tag)));
  }

  private CompletionStage<Void> inOrder(String id, Supplier<CompletionStage<Void>> write) {
    return perEntityTaskQueue.submit(id, executorOf(id), write);
  }

  private CompletionStage<Void> putOwn(String id, long revision, Object value, String tag) {
    byte[] record;
    RecordChangeSet changes = new RecordChangeSet(store);
    try {
      if (!tag.isEmpty()) {
        PersistenceKeyCodec.plain(tag);
      }
      record =
          format.encode(
              revision,
              tag,
              System.currentTimeMillis(),
              Optional.of(format.payload(WithChanges.payloadOf(value))));
      changes.add(value);
    } catch (Exception e) {
      return CompletableFuture.failedFuture(e);
    }
    return withHead(
        id,
        (route, head) ->
            head.revision() + 1 == revision
                ? commit(id, route, head, new Header(revision, 0, tag), record, changes)
                : CompletableFuture.failedFuture(
                    new RevisionConflictException(conflictMessage("write", id, head, revision))));
  }

  /** Deletes the value and advances the revision. Change streams emit the deletion. */
  CompletionStage<Void> delete(String id, long revision) {
    return inOrder(
        id,
        () ->
            withHead(
                id,
                (route, head) -> {
                  if (head.revision() + 1 != revision) {
                    return CompletableFuture.failedFuture(
                        new DeleteRevisionException(conflictMessage("delete", id, head, revision)));
                  }
                  byte[] record =
                      format.encode(
                          revision, head.tag(), System.currentTimeMillis(), Optional.empty());
                  Header next = new Header(revision, 0, head.tag());
                  return commit(id, route, head, next, record, new RecordChangeSet(store));
                }));
  }

  private static String conflictMessage(String what, String id, Header head, long revision) {
    return "the state of "
        + id
        + " has revision "
        + head.revision()
        + ", cannot "
        + what
        + " revision "
        + revision;
  }

  /** Unconditionally removes a state, its revision and its index entries. */
  CompletionStage<Void> purge(String id) {
    return inOrder(
        id,
        () ->
            withHead(
                id,
                (route, head) -> {
                  WriteBatch batch =
                      new WriteBatch().delete(indexOf(route), PersistenceKeyCodec.plain(id));
                  deleteIndexEntries(batch, head);
                  return route.isPresent()
                      ? route.get().commit(batch.reclaiming()).thenAccept(sequence -> {})
                      : updateCacheOnCommit(id, Header.NONE, order.delete(batch));
                }));
  }

  /** Runs a write with the id's route and stored header. */
  private CompletionStage<Void> withHead(
      String id, BiFunction<Optional<CommitRoute>, Header, CompletionStage<Void>> write) {
    return commitRouteRegistry.write(
        id,
        route -> {
          Optional<Header> known =
              route.isPresent() ? Optional.empty() : latestRevisionCache.get(id);
          return known
              .map(head -> (CompletionStage<Header>) CompletableFuture.completedFuture(head))
              .orElseGet(() -> CompletableFuture.supplyAsync(() -> head(id, route), executorOf(id)))
              .thenCompose(head -> write.apply(route, head));
        });
  }

  private Header head(String id, Optional<CommitRoute> route) {
    return store
        .get(indexOf(route), PersistenceKeyCodec.plain(id))
        .map(record -> DurableStateFormat.head(id, record))
        .orElse(Header.NONE);
  }

  private CompletionStage<Void> commit(
      String id,
      Optional<CommitRoute> route,
      Header before,
      Header unnumbered,
      byte[] record,
      RecordChangeSet changes) {
    if (route.isPresent()) {
      WriteBatch batch = batch(id, route, before, unnumbered, record, changes);
      return RecordChangeSet.commit(route.get(), batch, List.of(changes))
          .thenAccept(sequence -> {});
    }
    if (!indexed) {
      WriteBatch batch = batch(id, route, before, unnumbered, record, changes);
      return updateCacheOnCommit(id, unnumbered, store.commit(batch, changes.durability()));
    }
    Header[] numbered = {unnumbered};
    CompletionStage<Long> commit =
        order.commit(
            1,
            ordinal -> {
              numbered[0] = new Header(unnumbered.revision(), ordinal, unnumbered.tag());
              return batch(id, route, before, numbered[0], record, changes);
            },
            changes.durability(),
            () -> notifyQueries(unnumbered.tag()));
    return updateCacheOnCommit(id, numbered[0], commit);
  }

  private WriteBatch batch(
      String id,
      Optional<CommitRoute> route,
      Header before,
      Header head,
      byte[] record,
      RecordChangeSet changes) {
    WriteBatch batch = new WriteBatch();
    byte[] plain = PersistenceKeyCodec.plain(id);
    deleteIndexEntries(batch, before);
    DurableStateFormat.setOrdinal(record, head.ordinal());
    if (head.ordinal() != 0) {
      batch.put(
          indices.log(),
          PersistenceKeyCodec.ordinal(head.ordinal()),
          EntitySliceRange.entry(EntitySliceRange.of(id), plain));
      if (!head.tag().isEmpty()) {
        batch.put(indices.tags(), PersistenceKeyCodec.numbered(head.tag(), head.ordinal()), plain);
      }
    }
    batch.put(indexOf(route), plain, record);
    changes.addTo(batch);
    return batch;
  }

  private void deleteIndexEntries(WriteBatch batch, Header head) {
    if (head.ordinal() != 0) {
      batch.delete(indices.log(), PersistenceKeyCodec.ordinal(head.ordinal()));
      if (!head.tag().isEmpty()) {
        batch.delete(indices.tags(), PersistenceKeyCodec.numbered(head.tag(), head.ordinal()));
      }
    }
  }

  private CompletionStage<Void> updateCacheOnCommit(
      String id, Header head, CompletionStage<Long> commit) {
    return commit.handle(
        (sequence, failure) -> {
          if (failure != null) {
            latestRevisionCache.invalidate(id);
            throw new CompletionException(failure);
          }
          latestRevisionCache.put(id, head);
          return null;
        });
  }

  private void notifyQueries(String tag) {
    if (!signals.isIdle()) {
      signals.raise(new Topic.Anything());
      if (!tag.isEmpty()) {
        signals.raise(new Topic.OfTag(tag));
      }
    }
  }
}
