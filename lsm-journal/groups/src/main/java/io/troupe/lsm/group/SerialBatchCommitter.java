package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Commits one batch at a time. A batch that a full or busy store refuses is retried before any
 * other. Any other error stops the member.
 */
final class SerialBatchCommitter {

  private record Job(WriteBatch batch, Durability durability, Runnable then) {}

  private final ReplicationGroupBackingStore store;
  private final GroupMemberExecutor thread;
  private final BooleanSupplier mayUseReserve;
  private @Nullable Job refused;
  private int refusals;
  private boolean retryCancelled;
  private boolean inFlight;
  private CompletionStage<Long> last = CompletableFuture.completedStage(0L);

  /**
   * Creates an idle committer.
   *
   * @param mayUseReserve whether batches that need space may use the reserve of a nearly full store
   */
  SerialBatchCommitter(
      ReplicationGroupBackingStore store,
      GroupMemberExecutor thread,
      BooleanSupplier mayUseReserve) {
    this.store = store;
    this.thread = thread;
    this.mayUseReserve = mayUseReserve;
  }

  boolean isIdle() {
    return !inFlight && refused == null;
  }

  /** How often the current batch was refused for lack of space. */
  int refusals() {
    return refusals;
  }

  /** Completes when the last submitted batch has succeeded or failed. */
  CompletableFuture<?> lastCommitDone() {
    return last.handle((sequence, error) -> sequence).toCompletableFuture();
  }

  /** Drops the current batch instead of retrying if it is refused again. */
  void cancelRetry() {
    retryCancelled = true;
  }

  /**
   * Commits a batch and then runs the callback on the member's thread. The committer must be idle.
   */
  void commit(WriteBatch batch, Durability durability, Runnable then) {
    if (!isIdle()) {
      throw new IllegalStateException(
          "cannot commit a batch before the previous commit has finished");
    }
    refusals = 0;
    retryCancelled = false;
    commit(new Job(batch, durability, then));
  }

  /** Retries the refused batch, if any. */
  void onTick() {
    Job job = refused;
    if (job != null) {
      refused = null;
      commit(job);
    }
  }

  private void commit(Job job) {
    inFlight = true;
    if (job.batch().grows() && mayUseReserve.getAsBoolean()) {
      job.batch().reclaiming();
    }
    last = store.commit(job.batch(), job.durability());
    var unused = last.whenComplete((sequence, error) -> thread.post(() -> done(job, error)));
  }

  private void done(Job job, @Nullable Throwable error) {
    inFlight = false;
    if (error == null) {
      job.then().run();
      return;
    }
    Throwable cause =
        error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    if (cause instanceof StoreException e
        && (e.kind() == StoreException.Kind.NO_SPACE
            || e.kind() == StoreException.Kind.OVERLOADED)) {
      refusals += e.kind() == StoreException.Kind.NO_SPACE ? 1 : 0;
      refused = retryCancelled ? null : job;
    } else {
      thread.fail(cause);
    }
  }
}
