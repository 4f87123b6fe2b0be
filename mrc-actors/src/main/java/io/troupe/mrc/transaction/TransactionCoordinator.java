package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.time.Backoff;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import io.troupe.mrc.namespace.TransactionCommitRecord;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Coordinates the cross-partition transactions that this partition's clients request, and reports
 * their outcomes to the participants.
 */
public final class TransactionCoordinator {
  /** Each transaction takes a few hundred bytes here, and records at its participants. */
  private static final int MAX_IN_PROGRESS = 10_000;

  /** Decisions resumed at a time. The rest follow when these have completed. */
  private static final int MAX_RESUMED = 1_000;

  /** For resending a commit. A prepared participant polls for the outcome at the longest delay. */
  private static final Backoff RESEND_BACKOFF = Backoff.ofMillis(50, 1_000);

  private final LocalTransactionServices local;
  private final TransactionMessageSender peers;
  private final TransactionPlanner planner;
  private final Map<TransactionId, TwoPhaseCommitAttempt> undecided = new HashMap<>();
  private final Set<TransactionId> concluding = new HashSet<>();
  private final Map<OperationId, CrossPartitionTransaction> operations = new HashMap<>();
  private int inProgress;

  public TransactionCoordinator(
      LocalTransactionServices local,
      TransactionMessageSender peers,
      DirectoryPlacement directories) {
    this.local = local;
    this.peers = peers;
    this.planner = new TransactionPlanner(local, peers, directories);
  }

  /** Whether a transaction is running for this client operation. */
  public boolean isInProgress(OperationId operation) {
    return operations.containsKey(operation);
  }

  /**
   * Attaches a retry to the running transaction of the same operation. Executed separately, the
   * retry could report a failure to the client before the earlier attempt commits.
   *
   * @return whether such a transaction is running
   */
  public boolean join(
      RequestAttemptContext attempt, Consumer<Result<ReplyCacheEntry.Value>> answer) {
    CrossPartitionTransaction earlier = operations.get(attempt.operation());
    if (earlier != null) {
      earlier.join(attempt, answer);
    }
    return earlier != null;
  }

  /**
   * Starts a transaction for a change that spans several partitions.
   *
   * @param attempt present if the client may retry
   * @param requestedMillis time of the request, in epoch milliseconds
   * @param answer receives EAGAIN if the outcome is unknown and the client should retry
   */
  public void begin(
      VolumeCommand.Change change,
      Optional<RequestAttemptContext> attempt,
      long requestedMillis,
      Consumer<Result<ReplyCacheEntry.Value>> answer) {
    if (attempt.isPresent() && join(attempt.get(), answer)) {
      return;
    }
    if (inProgress >= MAX_IN_PROGRESS) {
      answer.accept(
          Result.failed(
              Errno.EAGAIN,
              "the limit of " + MAX_IN_PROGRESS + " cross-partition transactions is reached"));
      return;
    }
    inProgress++;
    CrossPartitionTransaction transaction =
        new CrossPartitionTransaction(
            this, local, peers, planner, change, attempt, requestedMillis);
    transaction.onResult(
        result -> {
          inProgress--;
          answer.accept(result);
        });
    attempt.ifPresent(a -> operations.put(a.operation(), transaction));
    transaction.begin();
  }

  /**
   * Resumes decided transactions that are incomplete, and aborts those that have timed out. Call
   * about once a second.
   */
  public void resume() {
    List.copyOf(undecided.values()).forEach(TwoPhaseCommitAttempt::checkTimeout);
    local
        .records()
        .decisions(MAX_RESUMED)
        .forEach(
            (id, decision) -> {
              if (!concluding.contains(id)) {
                decided(id, decision, 0, () -> {});
              }
            });
  }

  /** Whether the prepare with this ticket is committed. Fails with EAGAIN while undecided. */
  public Result<Boolean> verdict(TransactionId id, long ticket) {
    Optional<TransactionCommitRecord> decision = local.records().decision(id);
    if (decision.isPresent()) {
      return Result.ok(decision.get().commits(ticket));
    }
    return undecided.containsKey(id)
        ? Result.failed(Errno.EAGAIN, "transaction " + id + " is neither committed nor aborted yet")
        : Result.ok(false);
  }

  /**
   * Unregisters the transaction, unless a retry has since started another for the same operation.
   */
  void ended(CrossPartitionTransaction transaction, Optional<OperationId> operation) {
    operation.ifPresent(id -> operations.remove(id, transaction));
  }

  void undecided(TransactionId id, TwoPhaseCommitAttempt twoPhaseCommitAttempt) {
    undecided.put(id, twoPhaseCommitAttempt);
  }

  void aborted(TransactionId id) {
    undecided.remove(id);
  }

  /** Has all participants commit, and then deletes the decision. */
  void decided(TransactionId id, TransactionCommitRecord decision, long holder, Runnable done) {
    undecided.remove(id);
    concluding.add(id);
    if (decision.participants().isEmpty()) {
      // The change spanned partitions when it was requested, but had become local by the decision.
      done.run();
      deleteDecision(id);
      return;
    }
    Set<Integer> open = new HashSet<>();
    decision.participants().forEach(s -> open.add(s.partition()));
    decision.participants().forEach(s -> conclude(id, s, holder, open, done, RESEND_BACKOFF));
  }

  private void conclude(
      TransactionId id,
      TransactionCommitRecord.PreparedParticipant participant,
      long holder,
      Set<Integer> open,
      Runnable done,
      Backoff backoff) {
    peers.conclude(
        participant.partition(),
        id,
        participant.ticket(),
        true,
        holder,
        result -> {
          if (!(result instanceof Result.Ok<?>)) {
            local.schedule(
                backoff.delay(),
                () ->
                    conclude(
                        id,
                        participant,
                        0, // the client may have timed out and read what is about to change
                        open,
                        done,
                        backoff.next()));
          } else if (open.remove(participant.partition()) && open.isEmpty()) {
            done.run();
            deleteDecision(id);
          }
        });
  }

  private void deleteDecision(TransactionId id) {
    local.change(n -> n.transactions().deleteDecision(id), result -> concluding.remove(id));
  }
}
