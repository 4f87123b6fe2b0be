package io.troupe.lsm.pekko.batch;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.WriteBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Commits the records of mapped states in shared batches. One batch is in flight at a time, and the
 * commits that arrive meanwhile share the next one and its sync. The queue is bounded because an
 * entity has at most one commit in flight. A commit to an idle queue starts on the caller's thread.
 * Thread-safe.
 */
public final class SharedBatchWriter {
  /** A store or a replicated log. */
  public interface Target {
    /** Commits without blocking. */
    CompletionStage<Long> commit(WriteBatch batch, Durability durability);
  }

  private record Commit(
      Target target, WriteBatch batch, Durability durability, CompletableFuture<Long> done) {
    /** Commits that free space are not mixed with others, because a full disk must accept them. */
    boolean mayJoin(Commit other) {
      return target.equals(other.target) && batch.grows() == other.batch.grows();
    }
  }

  private final long maxBatchBytes;
  private final AtomicLong batches = new AtomicLong();

  // Guarded by this.
  private final Queue<Commit> queue = new ArrayDeque<>();
  private boolean isWriting;

  /** Creates a writer whose batches exceed the given size only if a single commit does. */
  public SharedBatchWriter(long maxBatchBytes) {
    this.maxBatchBytes = maxBatchBytes;
  }

  /**
   * Commits a batch after all earlier ones, whatever their targets.
   *
   * @param batch has no preconditions, and must not be used afterwards
   * @return the number of shared batches that have succeeded, including this one
   */
  public CompletionStage<Long> commit(Target target, WriteBatch batch, Durability durability) {
    if (batch.isConditional()) {
      throw new IllegalArgumentException("a batch with preconditions cannot be shared");
    }
    Commit commit = new Commit(target, batch, durability, new CompletableFuture<>());
    if (enqueue(commit)) {
      writeQueued();
    }
    return commit.done();
  }

  /** Returns true if the queue was idle, in which case the caller must start to write. */
  private synchronized boolean enqueue(Commit commit) {
    queue.add(commit);
    boolean wasIdle = !isWriting;
    isWriting = true;
    return wasIdle;
  }

  private synchronized List<Commit> nextGroup() {
    List<Commit> group = new ArrayList<>();
    long bytes = 0;
    for (Commit next = queue.peek(); next != null; next = queue.peek()) {
      bytes += next.batch().bytes();
      if (!group.isEmpty() && (bytes > maxBatchBytes || !next.mayJoin(group.getFirst()))) {
        break;
      }
      group.add(queue.remove());
    }
    isWriting = !group.isEmpty();
    return group;
  }

  /** Loops over results that are ready at once, so that many refusals cannot overflow the stack. */
  private void writeQueued() {
    for (List<Commit> next = nextGroup(); !next.isEmpty(); next = nextGroup()) {
      List<Commit> group = next;
      CompletableFuture<Void> finished =
          CompletableFuture.completedFuture(group)
              .thenCompose(SharedBatchWriter::write)
              .handle(
                  (sequence, failure) -> {
                    finish(group, failure);
                    return null;
                  });
      if (!finished.isDone()) {
        var unused = finished.thenRun(this::writeQueued);
        return;
      }
    }
  }

  private static CompletionStage<Long> write(List<Commit> group) {
    Commit first = group.getFirst();
    WriteBatch shared = first.batch().grows() ? first.batch() : first.batch().reclaiming();
    Durability durability = first.durability();
    for (Commit commit : group.subList(1, group.size())) {
      commit.batch().visit(new Appender(shared));
      durability = durability.strictest(commit.durability());
    }
    return first.target().commit(shared, durability);
  }

  private void finish(List<Commit> group, @Nullable Throwable failure) {
    if (failure == null) {
      long number = batches.incrementAndGet();
      group.forEach(commit -> commit.done().complete(number));
    } else {
      Throwable cause =
          failure instanceof CompletionException && failure.getCause() != null
              ? failure.getCause()
              : failure;
      group.forEach(commit -> commit.done().completeExceptionally(cause));
    }
  }

  private record Appender(WriteBatch to) implements WriteBatch.Visitor {
    @Override
    public void put(Index index, byte[] key, byte[] value) {
      to.put(index, key, value);
    }

    @Override
    public void put(Index index, byte[] key, byte[] array, int from, int length) {
      to.put(index, key, array, from, length);
    }

    @Override
    public void delete(Index index, byte[] key) {
      to.delete(index, key);
    }

    @Override
    public void deleteRange(Index index, byte[] from, byte[] until) {
      to.deleteRange(index, from, until);
    }

    @Override
    public void add(Index index, byte[] key, long delta) {
      to.add(index, key, delta);
    }
  }
}
