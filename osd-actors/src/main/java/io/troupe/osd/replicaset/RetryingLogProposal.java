package io.troupe.osd.replicaset;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.time.Deadline;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ProposalException;
import io.troupe.osd.store.NotReplicaSetMasterException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Proposes a batch to a set's log, with retries. If leadership lapses with the outcome unknown, the
 * batch is proposed again when it resumes. That is safe because puts and deletes are idempotent,
 * and no other master has written in between.
 */
final class RetryingLogProposal {
  /** The master's access to the log. */
  interface ReplicatedLog {
    /** Fails with a {@link ProposalException}. */
    CompletionStage<Long> propose(WriteBatch batch, MasterEpoch epoch);

    /** Returns the epoch in which to retry: a newer one, or the same one after a pause. */
    CompletionStage<MasterEpoch> retryEpoch(MasterEpoch used);

    /** Whether the proposer has been replaced, possibly by another store in the same epoch. */
    boolean isDeposed();
  }

  private final ReplicatedLog log;
  private final WriteBatch batch;
  private final Deadline deadline;

  /**
   * Set once an attempt's outcome is unknown. A later refusal then does not prove that nothing was
   * committed.
   */
  private volatile boolean mayBeCommitted;

  RetryingLogProposal(ReplicatedLog log, WriteBatch batch, Deadline deadline) {
    this.log = log;
    this.batch = batch;
    this.deadline = deadline;
  }

  /**
   * Proposes the batch, and retries until the deadline.
   *
   * @return fails with {@link StoreException} if the batch is certainly not committed, and with
   *     {@link NotReplicaSetMasterException} if the outcome is unknown
   */
  CompletionStage<Long> submit(MasterEpoch epoch) {
    if (log.isDeposed()) {
      return CompletableFuture.failedFuture(new NotReplicaSetMasterException("the replica set"));
    }
    return log.propose(batch, epoch)
        .exceptionallyCompose(
            failure -> {
              Throwable cause =
                  failure instanceof CompletionException && failure.getCause() != null
                      ? failure.getCause()
                      : failure;
              Optional<StoreException> refusal = refusal(cause);
              if (refusal.isPresent() && !mayBeCommitted) {
                return CompletableFuture.failedFuture(refusal.get());
              }
              mayBeCommitted |=
                  !(cause instanceof ProposalException p)
                      || p.kind() == ProposalException.Kind.UNKNOWN;
              if (deadline.hasExpired()) {
                return CompletableFuture.failedFuture(
                    new NotReplicaSetMasterException("the replica set", cause));
              }
              return log.retryEpoch(epoch).thenCompose(this::submit);
            });
  }

  /** Returns the failure if it is a definite refusal that the caller may retry. */
  private static Optional<StoreException> refusal(Throwable cause) {
    if (!(cause instanceof ProposalException p)) {
      return Optional.empty();
    }
    String why = String.valueOf(p.getMessage());
    return switch (p.kind()) {
      case NO_SPACE -> Optional.of(new StoreException(StoreException.Kind.NO_SPACE, why, p));
      case OVERLOADED -> Optional.of(new StoreException(StoreException.Kind.OVERLOADED, why, p));
      case TOO_LARGE ->
          throw new IllegalStateException(
              "an index update is too large for the replica set's log", p);
      case NOT_MASTER, UNKNOWN, REFUSED, ENDED -> Optional.empty();
    };
  }
}
