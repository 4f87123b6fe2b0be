package io.troupe.osd.persistence;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.Fenced;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.lsm.pekko.RevisionConflictException;
import io.troupe.lsm.pekko.WithChanges;
import io.troupe.osd.store.NotReplicaSetMasterException;
import io.troupe.osd.store.ObjectIndexRecordStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.jspecify.annotations.Nullable;

/**
 * Records whose commits are revisions of one durable state. One revision is in flight at a time,
 * and the commits that arrive meanwhile share the next one. The queue is bounded because a file has
 * at most one commit in flight. A commit to an idle queue reaches the plugin on the caller's
 * thread, so an fsync pays for no thread switch.
 *
 * <p>The stored state is only the number of commits in the last revision. Each revision replaces
 * the previous one, and the records are written once. Thread-safe.
 */
final class DurableStateRecordStore implements ObjectIndexRecordStore {
  private static final long UNKNOWN = -1;

  private record Commit(
      List<RecordChange> changes,
      long bytes,
      boolean reclaims,
      Durability durability,
      CompletableFuture<Long> done) {}

  private final ObjectIndexRecordStore stored;
  private final DurableStateUpdateStore<Object> plugin;
  private final String persistenceId;
  private final long fence;

  // Guarded by this.
  private final Queue<Commit> queue = new ArrayDeque<>();
  private boolean isPersisting;

  /** The stored revision. It is read before the first write, and again after each failure. */
  private volatile long revision = UNKNOWN;

  /**
   * Creates the writer of a persistence id.
   *
   * @param stored serves the reads
   * @param fence identifies this writer to the route of the id, see {@link Fenced}
   */
  DurableStateRecordStore(
      ObjectIndexRecordStore stored,
      DurableStateUpdateStore<Object> plugin,
      String persistenceId,
      long fence) {
    this.stored = stored;
    this.plugin = plugin;
    this.persistenceId = persistenceId;
    this.fence = fence;
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    Commit commit =
        new Commit(
            changesOf(batch), batch.bytes(), !batch.grows(), durability, new CompletableFuture<>());
    if (enqueue(commit)) {
      persistQueued();
    }
    return commit.done();
  }

  /** Returns true if the queue was idle, in which case the caller must start to persist. */
  private synchronized boolean enqueue(Commit commit) {
    queue.add(commit);
    boolean wasIdle = !isPersisting;
    isPersisting = true;
    return wasIdle;
  }

  /** Commits that free space are not mixed with others, because a full disk must accept them. */
  private synchronized List<Commit> nextGroup() {
    List<Commit> group = new ArrayList<>();
    long bytes = 0;
    for (Commit next = queue.peek(); next != null; next = queue.peek()) {
      bytes += next.bytes();
      if (!group.isEmpty()
          && (bytes > maxBatchBytes() || next.reclaims() != group.getFirst().reclaims())) {
        break;
      }
      group.add(queue.remove());
    }
    isPersisting = !group.isEmpty();
    return group;
  }

  /** Loops over results that are ready at once, so that many refusals cannot overflow the stack. */
  private void persistQueued() {
    for (List<Commit> next = nextGroup(); !next.isEmpty(); next = nextGroup()) {
      List<Commit> group = next;
      CompletableFuture<Void> finished =
          storedRevision()
              .thenCompose(before -> persist(group, before + 1))
              .<Void>handle(
                  (written, failure) -> {
                    finish(group, written, failure);
                    return null;
                  })
              .toCompletableFuture();
      if (!finished.isDone()) {
        var unused = finished.thenRun(this::persistQueued);
        return;
      }
    }
  }

  private CompletionStage<Long> storedRevision() {
    return CompletableFuture.completedFuture(revision)
        .thenCompose(
            known ->
                known == UNKNOWN
                    ? plugin.getObject(persistenceId).thenApply(GetObjectResult::revision)
                    : CompletableFuture.completedFuture(known));
  }

  private CompletionStage<Long> persist(List<Commit> group, long next) {
    List<RecordChange> changes = new ArrayList<>();
    Durability durability = Durability.OS;
    for (Commit commit : group) {
      changes.addAll(commit.changes());
      durability = durability.strictest(commit.durability());
    }
    WithChanges state =
        new WithChanges(group.size(), changes, group.getFirst().reclaims(), durability);
    return plugin
        .upsertObject(persistenceId, next, new Fenced(fence, state), "")
        .thenApply(done -> next);
  }

  private void finish(List<Commit> group, Long written, @Nullable Throwable failure) {
    revision = failure == null ? written : UNKNOWN;
    for (Commit commit : group) {
      if (failure == null) {
        commit.done().complete(written);
      } else {
        commit.done().completeExceptionally(causeOf(failure));
      }
    }
  }

  private Throwable causeOf(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    // Only another master of a set can have written a revision in between.
    return cause instanceof RevisionConflictException
        ? new NotReplicaSetMasterException(persistenceId, cause)
        : cause;
  }

  private static List<RecordChange> changesOf(WriteBatch batch) {
    List<RecordChange> changes = new ArrayList<>(batch.size());
    batch.visit(
        new WriteBatch.Visitor() {
          @Override
          public void put(Index index, byte[] key, byte[] value) {
            changes.add(RecordChange.put(index.name(), key, value));
          }

          @Override
          public void delete(Index index, byte[] key) {
            changes.add(RecordChange.delete(index.name(), key));
          }

          @Override
          public void deleteRange(Index index, byte[] from, byte[] to) {
            throw new IllegalArgumentException("the object index cannot delete a range of keys");
          }

          @Override
          public void add(Index index, byte[] key, long delta) {
            throw new IllegalArgumentException(
                "the object index does not support counter increments");
          }
        });
    return changes;
  }

  @Override
  public Index index(String name) {
    return stored.index(name);
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    return stored.get(index, key);
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    return stored.getVersioned(index, key);
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    return stored.cursor(index, range);
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    return stored.cursorReverse(index, range);
  }

  @Override
  public long maxBatchBytes() {
    return stored.maxBatchBytes();
  }
}
