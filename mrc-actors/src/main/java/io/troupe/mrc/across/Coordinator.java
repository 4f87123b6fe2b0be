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
 * What one partition has to do with changes that concern others, too: it coordinates those that its
 * clients ask for, and tells whoever promised a share how they ended.
 */
public final class Coordinator {
  /** Each has some hundred bytes here, and records where it has shares. */
  private static final int MAX_UNDER_WAY = 10_000;

  /** More are found when these have ended. */
  private static final int MAX_RESUMED = 1_000;

  /** Before somebody who did not answer is told again; doubled each time. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(50);

  /** Who has promised asks by itself as often. */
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

  /** Whether a client's change is being carried out together with other partitions. */
  public boolean isUnderWay(OperationId operation) {
    return operations.containsKey(operation);
  }

  /**
   * A later attempt of a change that is under way is answered with it. It must not be tried on its
   * own meanwhile: it could be refused, and its client told so, before the earlier one is carried
   * out.
   *
   * @return whether it is under way
   */
  public boolean join(Attempt attempt, Consumer<Result<Outcome.Value>> answer) {
    Transaction earlier = operations.get(attempt.operation());
    if (earlier != null) {
      earlier.join(attempt, answer);
    }
    return earlier != null;
  }

  /**
   * Carries a task out that concerns several partitions.
   *
   * @param attempt where its client may ask for it again
   * @param asked when it did, in milliseconds since 1970
   * @param answer EAGAIN where it may be carried out or not, and is to be asked for again
   */
  public void begin(
      Task task, Optional<Attempt> attempt, long asked, Consumer<Result<Outcome.Value>> answer) {
    if (attempt.isPresent() && join(attempt.get(), answer)) {
      return;
    }
    if (underWay >= MAX_UNDER_WAY) {
      answer.accept(
          Result.failed(
              Errno.EAGAIN, MAX_UNDER_WAY + " changes of several partitions are under way"));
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
   * Goes on with what was decided and has not ended everywhere, and drops what takes too long; to
   * be called each second or so.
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

  /** Whether a promise is to be kept. EAGAIN while that is open. */
  public Result<Boolean> verdict(TransactionId id, long ticket) {
    Optional<Decision> decision = local.records().decision(id);
    if (decision.isPresent()) {
      return Result.ok(decision.get().keeps(ticket));
    }
    return undecided.containsKey(id)
        ? Result.failed(Errno.EAGAIN, "transaction " + id + " is open")
        : Result.ok(false);
  }

  /** Its client may have asked again since, and another one looks for the answer. */
  void ended(Transaction transaction, Optional<OperationId> operation) {
    operation.ifPresent(id -> operations.remove(id, transaction));
  }

  void undecided(TransactionId id, Trial trial) {
    undecided.put(id, trial);
  }

  void dropped(TransactionId id) {
    undecided.remove(id);
  }

  /** All do their shares; then the decision is forgotten. */
  void decided(TransactionId id, Decision decision, long holder, Runnable done) {
    undecided.remove(id);
    concluding.add(id);
    if (decision.stakes().isEmpty()) {
      // What was spread over partitions when it was asked for had come together by then.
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
                        0, // its client may have given up, and read what is about to change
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
