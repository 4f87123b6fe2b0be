package io.troupe.mrc.across;

import io.troupe.actors.across.TransactionId;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.OperationId;
import io.troupe.mrc.namespace.Decision;
import io.troupe.mrc.namespace.Outcome;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.time.Duration;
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
public final class Coordinator {
  /** Each transaction takes a few hundred bytes here, and records at its participants. */
  private static final int MAX_UNDER_WAY = 10_000;

  /** Decisions resumed at a time. The rest follow when these have completed. */
  private static final int MAX_RESUMED = 1_000;

  /** The delay before a commit message is resent; doubled each time. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(50);

  /** A prepared participant polls for the outcome at the same interval. */
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

  private final LocalPartition local;
  private final Peers peers;
  private final Planner planner;
  private final Map<TransactionId, Trial> undecided = new HashMap<>();
  private final Set<TransactionId> concluding = new HashSet<>();
  private final Map<OperationId, Transaction> operations = new HashMap<>();
  private int underWay;

  public Coordinator(LocalPartition local, Peers peers, DirectoryPlacement directories) {
    this.local = local;
    this.peers = peers;
    this.planner = new Planner(local, peers, directories);
  }

  /** Whether a transaction is running for this client operation. */
  public boolean isUnderWay(OperationId operation) {
    return operations.containsKey(operation);
  }

  /**
   * Attaches a retry to the running transaction of the same operation. Executed separately, the
   * retry could report a failure to the client before the earlier attempt commits.
   *
   * @return whether such a transaction is running
   */
  public boolean join(Attempt attempt, Consumer<Result<Outcome.Value>> answer) {
    Transaction earlier = operations.get(attempt.operation());
    if (earlier != null) {
      earlier.join(attempt, answer);
    }
    return earlier != null;
  }

  /**
   * Starts a transaction for a change that spans several partitions.
   *
   * @param attempt present if the client may retry
   * @param asked time of the request, in epoch milliseconds
   * @param answer receives EAGAIN if the outcome is unknown and the client should retry
   */
  public void begin(
      Task task, Optional<Attempt> attempt, long asked, Consumer<Result<Outcome.Value>> answer) {
    if (attempt.isPresent() && join(attempt.get(), answer)) {
      return;
    }
    if (underWay >= MAX_UNDER_WAY) {
      answer.accept(
          Result.failed(
              Errno.EAGAIN, MAX_UNDER_WAY + " cross-partition transactions are in progress"));
      return;
    }
    underWay++;
    Transaction transaction = new Transaction(this, local, peers, planner, task, attempt, asked);
    transaction.answers(
        result -> {
          underWay--;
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
    List.copyOf(undecided.values()).forEach(Trial::look);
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
    Optional<Decision> decision = local.records().decision(id);
    if (decision.isPresent()) {
      return Result.ok(decision.get().keeps(ticket));
    }
    return undecided.containsKey(id)
        ? Result.failed(Errno.EAGAIN, "transaction " + id + " is undecided")
        : Result.ok(false);
  }

  /**
   * Unregisters the transaction, unless a retry has since started another for the same operation.
   */
  void ended(Transaction transaction, Optional<OperationId> operation) {
    operation.ifPresent(id -> operations.remove(id, transaction));
  }

  void undecided(TransactionId id, Trial trial) {
    undecided.put(id, trial);
  }

  void dropped(TransactionId id) {
    undecided.remove(id);
  }

  /** Has all participants commit, and then deletes the decision. */
  void decided(TransactionId id, Decision decision, long holder, Runnable done) {
    undecided.remove(id);
    concluding.add(id);
    if (decision.stakes().isEmpty()) {
      // The change spanned partitions when it was requested, but had become local by the decision.
      done.run();
      forget(id);
      return;
    }
    Set<Integer> open = new HashSet<>();
    decision.stakes().forEach(s -> open.add(s.partition()));
    decision.stakes().forEach(s -> conclude(id, s, holder, open, done, FIRST_PAUSE));
  }

  private void conclude(
      TransactionId id,
      Decision.Stake stake,
      long holder,
      Set<Integer> open,
      Runnable done,
      Duration pause) {
    peers.conclude(
        stake.partition(),
        id,
        stake.ticket(),
        true,
        holder,
        result -> {
          if (!(result instanceof Result.Ok<?>)) {
            Duration next = pause.multipliedBy(2);
            local.later(
                pause,
                () ->
                    conclude(
                        id,
                        stake,
                        0, // the client may have timed out and read what is about to change
                        open,
                        done,
                        next.compareTo(LONGEST_PAUSE) < 0 ? next : LONGEST_PAUSE));
          } else if (open.remove(stake.partition()) && open.isEmpty()) {
            done.run();
            forget(id);
          }
        });
  }

  private void forget(TransactionId id) {
    local.change(n -> n.forget(id), result -> concluding.remove(id));
  }
}
