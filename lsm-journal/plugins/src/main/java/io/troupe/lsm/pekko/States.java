package io.troupe.lsm.pekko;

import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.StateFormat.Head;
import io.troupe.lsm.pekko.StateFormat.Stored;
import io.troupe.lsm.pekko.follow.Signals;
import io.troupe.lsm.pekko.follow.Topic;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.apache.pekko.persistence.state.exception.DeleteRevisionException;

/**
 * Stores the durable states of all Java and Scala plugins that share one store. A state, its record
 * changes and its query index entries form one batch.
 *
 * <p>An entity is its state's only writer and knows the revision, so the revision check only guards
 * against a second writer. It runs before the commit, serialized per id, because a {@link
 * CommitRoute} does not accept preconditions.
 */
final class States {
  private static final Executor INLINE = Runnable::run;

  private final Store store;
  private final StateIndices indices;
  private final StateFormat format;
  private final CommitOrder order;
  private final Signals signals;
  private final Routes routes;
  private final Executor blocking;
  private final boolean indexed;
  private final Turns turns;
  private final Heads<Head> heads = new Heads<>();

  /**
   * Creates the storage.
   *
   * @param indexed whether to maintain the query indices
   */
  States(
      Store store,
      StateFormat format,
      CommitOrder order,
      Signals signals,
      Routes routes,
      Executor blocking,
      boolean indexed) {
    this.store = store;
    this.indices = StateIndices.of(store);
    this.format = format;
    this.order = order;
    this.signals = signals;
    this.routes = routes;
    this.blocking = blocking;
    this.indexed = indexed;
    this.turns = new Turns(blocking);
  }

  /** Reads a state after the id's in-flight operations complete. */
  CompletionStage<Stored> get(String id) {
    return turns.take(
        id,
        executorOf(id),
        () -> {
          Optional<CommitRoute> route = routes.of(id);
          return CompletableFuture.supplyAsync(() -> read(id, route), executorOf(id));
        });
  }

  /** Returns the executor for an id's reads and queued operations. */
  private Executor executorOf(String id) {
    return work -> (routes.readsStateInline(id) ? INLINE : blocking).execute(work);
  }

  private Index indexOf(Optional<CommitRoute> route) {
    return route.isPresent() ? store.index(route.get().stateIndex()) : indices.states();
  }

  private Stored read(String id, Optional<CommitRoute> route) {
    Stored stored =
        store
            .get(indexOf(route), Keys.plain(id))
            .map(record -> format.decode(id, record))
            .orElse(new Stored(Head.NONE, 0, Optional.empty()));
    if (route.isEmpty()) {
      heads.put(id, stored.head());
    }
    return stored;
  }

  /** Writes a state. Fails with the serializer's exception if it cannot be serialized. */
  CompletionStage<Void> put(String id, long revision, Object value, String tag) {
    byte[] record;
    RecordBatch changes = new RecordBatch(store);
    try {
      if (!tag.isEmpty()) {
        Keys.plain(tag);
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
                ? commit(id, route, head, new Head(revision, 0, tag), record, changes)
                : CompletableFuture.failedFuture(
                    new RevisionConflictException(refusal("write", id, head, revision))));
  }

  /** Deletes the value and advances the revision. Change streams emit the deletion. */
  CompletionStage<Void> delete(String id, long revision) {
    return withHead(
        id,
        (route, head) -> {
          if (head.revision() + 1 != revision) {
            return CompletableFuture.failedFuture(
                new DeleteRevisionException(refusal("delete", id, head, revision)));
          }
          byte[] record =
              format.encode(revision, head.tag(), System.currentTimeMillis(), Optional.empty());
          Head next = new Head(revision, 0, head.tag());
          return commit(id, route, head, next, record, new RecordBatch(store));
        });
  }

  private static String refusal(String what, String id, Head head, long revision) {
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
  CompletionStage<Void> forget(String id) {
    return withHead(
        id,
        (route, head) -> {
          WriteBatch batch = new WriteBatch().delete(indexOf(route), Keys.plain(id));
          withoutEntries(batch, head);
          return route.isPresent()
              ? route.get().commit(batch.reclaiming()).thenAccept(sequence -> {})
              : settled(id, Head.NONE, order.delete(batch));
        });
  }

  /** Runs a write, serialized per id, with the id's route and stored header. */
  private CompletionStage<Void> withHead(
      String id, BiFunction<Optional<CommitRoute>, Head, CompletionStage<Void>> write) {
    return turns.take(
        id,
        executorOf(id),
        () ->
            routes.write(
                id,
                route -> {
                  Optional<Head> known = route.isPresent() ? Optional.empty() : heads.get(id);
                  return known
                      .map(head -> (CompletionStage<Head>) CompletableFuture.completedFuture(head))
                      .orElseGet(
                          () ->
                              CompletableFuture.supplyAsync(() -> head(id, route), executorOf(id)))
                      .thenCompose(head -> write.apply(route, head));
                }));
  }

  private Head head(String id, Optional<CommitRoute> route) {
    return store
        .get(indexOf(route), Keys.plain(id))
        .map(record -> StateFormat.head(id, record))
        .orElse(Head.NONE);
  }

  private CompletionStage<Void> commit(
      String id,
      Optional<CommitRoute> route,
      Head before,
      Head unnumbered,
      byte[] record,
      RecordBatch changes) {
    if (route.isPresent()) {
      WriteBatch batch = batch(id, route, before, unnumbered, record, changes);
      return RecordBatch.commit(route.get(), batch, List.of(changes)).thenAccept(sequence -> {});
    }
    if (!indexed) {
      WriteBatch batch = batch(id, route, before, unnumbered, record, changes);
      return settled(id, unnumbered, store.commit(batch, changes.durability()));
    }
    Head[] numbered = {unnumbered};
    CompletionStage<Long> commit =
        order.commit(
            1,
            ordinal -> {
              numbered[0] = new Head(unnumbered.revision(), ordinal, unnumbered.tag());
              return batch(id, route, before, numbered[0], record, changes);
            },
            changes.durability(),
            () -> raise(unnumbered.tag()));
    return settled(id, numbered[0], commit);
  }

  private WriteBatch batch(
      String id,
      Optional<CommitRoute> route,
      Head before,
      Head head,
      byte[] record,
      RecordBatch changes) {
    WriteBatch batch = new WriteBatch();
    byte[] plain = Keys.plain(id);
    withoutEntries(batch, before);
    StateFormat.stamp(record, head.ordinal());
    if (head.ordinal() != 0) {
      batch.put(indices.log(), Keys.ordinal(head.ordinal()), Slices.entry(Slices.of(id), plain));
      if (!head.tag().isEmpty()) {
        batch.put(indices.tags(), Keys.numbered(head.tag(), head.ordinal()), plain);
      }
    }
    batch.put(indexOf(route), plain, record);
    changes.addTo(batch);
    return batch;
  }

  private void withoutEntries(WriteBatch batch, Head head) {
    if (head.ordinal() != 0) {
      batch.delete(indices.log(), Keys.ordinal(head.ordinal()));
      if (!head.tag().isEmpty()) {
        batch.delete(indices.tags(), Keys.numbered(head.tag(), head.ordinal()));
      }
    }
  }

  private CompletionStage<Void> settled(String id, Head head, CompletionStage<Long> commit) {
    return commit.handle(
        (sequence, failure) -> {
          if (failure != null) {
            heads.forget(id);
            throw new CompletionException(failure);
          }
          heads.put(id, head);
          return null;
        });
  }

  private void raise(String tag) {
    if (!signals.isIdle()) {
      signals.raise(new Topic.Anything());
      if (!tag.isEmpty()) {
        signals.raise(new Topic.OfTag(tag));
      }
    }
  }
}
