package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.OperationId;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.namespace.CommitDecisionResult;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import io.troupe.mrc.namespace.TransactionCommitRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * One run of two-phase commit: the participants prepare, moved directories are checked for cycles,
 * and the coordinator commits the decision with its own operations. Until then the coordinator
 * aborts by forgetting the transaction.
 *
 * <p>Conflicts are resolved by wait-die: the older transaction keeps its locks and retries, and the
 * younger one aborts. There is no deadlock, and the oldest always makes progress.
 *
 * <p>Prepared operations lock names and directories, so an attempt has a deadline, even while it
 * waits for the local disk. It also aborts when no client is waiting.
 */
final class TwoPhaseCommitAttempt {
  /** About the time that a transaction takes. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(5);

  /** A longer walk means that the tree changes faster than it can be traversed. */
  private static final int MAX_STEPS = 10_000;

  /** Receives the outcome of the attempt. */
  interface OutcomeListener {
    /**
     * The transaction is committed with this reply. Participants may apply their operations later.
     */
    void decided(ReplyCacheEntry.Value value, TransactionCommitRecord decision);

    /** The plan's read-only result is valid now. Stores it for retries if necessary. */
    void storeResult(NamespaceWriter n, Result<ReplyCacheEntry.Value> readOnlyResult);

    /**
     * The confirmation is durable. Returns false if a retry now requires the result to be stored.
     */
    boolean confirmed(Result<ReplyCacheEntry.Value> readOnlyResult);

    /**
     * A participant refused, possibly because entries have changed. A new attempt must lock them.
     */
    void retryWithAllPrepared();

    /**
     * The attempt is aborted. ESTALE: another attempt may succeed. ETIMEDOUT: a partition was too
     * slow, or no client is waiting.
     */
    void aborted(Result.Failed<ReplyCacheEntry.Value> why);
  }

  private final LocalTransactionServices local;
  private final TransactionMessageSender peers;
  private final TransactionId id;
  private final Optional<OperationId> operation;
  private final long holder;
  private final TransactionPlan plan;
  private final OutcomeListener listener;
  private final Map<Integer, List<TransactionParticipantOperation>> toPrepare;
  private final Map<Integer, Long> tickets = new TreeMap<>();
  private final BooleanSupplier isClientWaiting;
  private final long deadlineMillis;
  private long createdInode;
  private boolean isFinished;

  /** Repeats the prepare request that a participant has refused. */
  private Optional<Runnable> retryRefusedPrepare = Optional.empty();

  /**
   * Whether the decision may be in flight to the disk, so that only the records tell the outcome.
   */
  private boolean mayBeDecided;

  /**
   * Creates an attempt without starting it.
   *
   * @param isClientWaiting whether a client is still waiting
   * @param deadlineMillis deadline in epoch milliseconds
   */
  TwoPhaseCommitAttempt(
      LocalTransactionServices local,
      TransactionMessageSender peers,
      TransactionId id,
      Optional<OperationId> operation,
      long holder,
      TransactionPlan plan,
      BooleanSupplier isClientWaiting,
      long deadlineMillis,
      OutcomeListener listener) {
    this.local = local;
    this.peers = peers;
    this.id = id;
    this.operation = operation;
    this.holder = holder;
    this.plan = plan;
    this.isClientWaiting = isClientWaiting;
    this.deadlineMillis = deadlineMillis;
    this.listener = listener;
    this.toPrepare =
        plan.toPrepare().stream()
            .collect(
                Collectors.groupingBy(
                    TransactionParticipantOperation::partition, TreeMap::new, Collectors.toList()));
  }

  void begin() {
    if (toPrepare.isEmpty()) {
      checkCycles(0);
    } else {
      toPrepare.forEach(this::prepare);
    }
  }

  /** Aborts if the deadline has passed or no client is waiting. Call periodically. */
  void checkTimeout() {
    if (!mayBeDecided && (local.millis() > deadlineMillis || !isClientWaiting.getAsBoolean())) {
      abort(Errno.ETIMEDOUT, "transaction " + id + " timed out");
    }
  }

  // ---- prepare phase

  private void prepare(int partition, List<TransactionParticipantOperation> shares) {
    if (!isFinished) {
      boolean last = tickets.size() == toPrepare.size() - 1;
      peers.prepare(partition, id, shares, holder, vote -> voted(partition, shares, last, vote));
    }
  }

  /**
   * Handles a participant's vote.
   *
   * @param last whether all other participants were prepared before this request was sent
   */
  private void voted(
      int partition,
      List<TransactionParticipantOperation> shares,
      boolean last,
      Result<PrepareVote> vote) {
    if (isFinished || tickets.containsKey(partition)) {
      return;
    }
    switch (vote) {
      case Result.Ok<PrepareVote>(PrepareVote.Ready ready) -> {
        tickets.put(partition, ready.ticket());
        createdInode = ready.made() == 0 ? createdInode : ready.made();
        if (tickets.size() == toPrepare.size()) {
          checkCycles(0);
        } else {
          retryRefusedIfLast();
        }
      }
      case Result.Ok<PrepareVote>(PrepareVote.Held held) ->
          waitOrDie(held.by(), () -> prepare(partition, shares));
      case Result.Failed<PrepareVote> f when f.errno() == Errno.EAGAIN ->
          retry(() -> prepare(partition, shares));
      case Result.Failed<PrepareVote> f when f.errno() == Errno.ESTALE ->
          abort(f.errno(), f.detail());
      case Result.Failed<PrepareVote> f -> refused(partition, shares, last, f);
    }
  }

  /**
   * Handles a refusal. It is conclusive only if all other participants were prepared, which fixes
   * the entries' targets. Otherwise the request is repeated once they are.
   */
  private void refused(
      int partition,
      List<TransactionParticipantOperation> shares,
      boolean last,
      Result.Failed<PrepareVote> why) {
    if (plan.dependsOnEntries() && !plan.withDecision().isEmpty()) {
      release();
      listener.retryWithAllPrepared();
    } else if (!plan.dependsOnEntries() || last || retryRefusedPrepare.isPresent()) {
      abort(why.errno(), why.detail());
    } else {
      retryRefusedPrepare = Optional.of(() -> prepare(partition, shares));
      retryRefusedIfLast();
    }
  }

  private void retryRefusedIfLast() {
    if (retryRefusedPrepare.isPresent() && tickets.size() == toPrepare.size() - 1) {
      Runnable ask = retryRefusedPrepare.get();
      retryRefusedPrepare = Optional.empty();
      ask.run();
    }
  }

  private void waitOrDie(TransactionId other, Runnable next) {
    if (id.compareTo(other) < 0) {
      retry(next);
    } else {
      abort(Errno.ESTALE, "an older transaction holds a conflicting lock");
    }
  }

  private void retry(Runnable next) {
    checkTimeout();
    if (!isFinished) {
      local.schedule(RETRY_DELAY, next);
    }
  }

  // ---- cycle check

  private void checkCycles(int checkIndex) {
    if (checkIndex == plan.cycleChecks().size()) {
      decide();
    } else {
      checkCycles(checkIndex, plan.cycleChecks().get(checkIndex).from(), MAX_STEPS);
    }
  }

  /**
   * Walks towards the root. The moved directory is already locked, and no walk passes a directory
   * that another transaction has locked. Any cycle of moves would require that, so none can form.
   */
  private void checkCycles(int checkIndex, long at, int steps) {
    long moved = plan.cycleChecks().get(checkIndex).moved();
    if (at == moved) {
      abort(Errno.EINVAL, "directory " + moved + " would become its own descendant");
    } else if (at == FileId.ROOT_INODE) {
      checkCycles(checkIndex + 1);
    } else if (steps == 0) {
      abort(
          Errno.ESTALE, "the rename's check for directory cycles did not reach the root directory");
    } else {
      peers.walkAncestors(
          id,
          at,
          moved,
          next -> {
            switch (next) {
              case Result.Ok<AncestorWalkResult>(AncestorWalkResult.To above) ->
                  checkCycles(checkIndex, above.directory(), steps - 1);
              case Result.Ok<AncestorWalkResult>(AncestorWalkResult.Held held) ->
                  waitOrDie(held.by(), () -> checkCycles(checkIndex, at, steps));
              case Result.Failed<AncestorWalkResult> f ->
                  retry(() -> checkCycles(checkIndex, at, steps));
            }
          });
    }
  }

  // ---- the decision

  private void decide() {
    if (isFinished) {
      return;
    }
    if (plan.readOnlyResult().isPresent()) {
      confirm(plan.readOnlyResult().get());
      return;
    }
    List<TransactionParticipantOperation> last =
        plan.withDecision().stream()
            .map(
                s ->
                    s instanceof TransactionParticipantOperation.Entry e
                        ? e.leadingTo(createdInode)
                        : s)
            .toList();
    List<TransactionCommitRecord.PreparedParticipant> participants = new ArrayList<>();
    tickets.forEach(
        (partition, ticket) ->
            participants.add(new TransactionCommitRecord.PreparedParticipant(partition, ticket)));
    TransactionCommitRecord decision = new TransactionCommitRecord(participants);
    ReplyCacheEntry.Value value =
        new ReplyCacheEntry.Value(
            plan.inode() == TransactionParticipantOperation.MADE ? createdInode : plan.inode(),
            false);
    local.decide(
        new ChangeRecallPolicy(holder, ChangeRecallPolicy.RecallWaitPolicy.FOR_ITS_OWN),
        n -> {
          // The disk may have hung meanwhile: never commit after the client has seen a failure.
          mayBeDecided = n.isDecided(id);
          checkTimeout();
          if (isFinished) {
            return Result.failed(Errno.ESTALE, "aborted transaction " + id);
          }
          Result<CommitDecisionResult> decided = n.decide(id, operation, last, decision, value);
          mayBeDecided =
              decided
                  instanceof
                  Result.Ok<CommitDecisionResult>(CommitDecisionResult.Committed committed);
          return decided;
        },
        result -> {
          if (isFinished) {
            return;
          }
          switch (result) {
            case Result.Ok<CommitDecisionResult>(CommitDecisionResult.Committed committed) -> {
              isFinished = true;
              listener.decided(committed.answer(), decision);
            }
            case Result.Ok<CommitDecisionResult>(
                    CommitDecisionResult.AlreadyApplied alreadyApplied) -> {
              abort(Errno.ESTALE, "another attempt has applied the change");
            }
            case Result.Ok<CommitDecisionResult>(CommitDecisionResult.Blocked blocked) ->
                waitOrDie(blocked.by(), this::decide);
            // The decision may be durable. The retry finds out, and nothing else may happen before.
            case Result.Failed<CommitDecisionResult> f
                when f.errno() == Errno.EAGAIN || mayBeDecided ->
                local.schedule(RETRY_DELAY, this::decide);
            case Result.Failed<CommitDecisionResult> f -> abort(f.errno(), f.detail());
          }
        });
  }

  private void confirm(Result<ReplyCacheEntry.Value> readOnlyResult) {
    local.change(
        n -> {
          checkTimeout();
          if (isFinished) {
            return Result.failed(Errno.ESTALE, "aborted transaction " + id);
          }
          Result<PrepareVote> seen = n.transactions().validate(id, plan.withDecision());
          if (seen instanceof Result.Ok<PrepareVote>(PrepareVote.Ready ready)) {
            listener.storeResult(n, readOnlyResult);
          }
          return seen;
        },
        result -> {
          if (isFinished) {
            return;
          }
          switch (result) {
            case Result.Ok<PrepareVote>(PrepareVote.Ready ready) -> {
              if (listener.confirmed(readOnlyResult)) {
                release();
              } else {
                retry(this::decide);
              }
            }
            case Result.Ok<PrepareVote>(PrepareVote.Held held) ->
                waitOrDie(held.by(), this::decide);
            case Result.Failed<PrepareVote> f when f.errno() == Errno.EAGAIN -> retry(this::decide);
            case Result.Failed<PrepareVote> f -> abort(f.errno(), f.detail());
          }
        });
  }

  private void abort(Errno errno, String detail) {
    if (!isFinished) {
      release();
      listener.aborted(new Result.Failed<>(errno, detail));
    }
  }

  private void release() {
    isFinished = true;
    // A participant that misses this message polls for the outcome.
    toPrepare.keySet().forEach(p -> peers.conclude(p, id, 0, false, 0, done -> {}));
  }
}
