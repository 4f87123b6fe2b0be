package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Consumer;

/** A partition's participant side of two-phase commit, for both remote and local coordinators. */
public final class TransactionParticipant {
  /** The maximum number of transactions in one poll. */
  private static final int MAX_POLLED = 1_000;

  private final LocalTransactionServices local;
  private final TransactionMessageSender peers;
  private final Runnable released;

  /** The prepared transactions at the previous poll, with their tickets. */
  private Map<TransactionId, Long> previouslyPrepared = Map.of();

  /** The position after which the current page starts, if there are too many for one poll. */
  private Optional<TransactionId> cursor = Optional.empty();

  /**
   * Creates a participant.
   *
   * @param released runs when a transaction has ended, so that blocked requests can retry
   */
  public TransactionParticipant(
      LocalTransactionServices local, TransactionMessageSender peers, Runnable released) {
    this.local = local;
    this.peers = peers;
    this.released = released;
  }

  public void prepare(
      TransactionId id,
      List<TransactionParticipantOperation> shares,
      long holder,
      Consumer<Result<PrepareVote>> answer) {
    if (shares.stream().anyMatch(TransactionParticipant::needsSpace) && !local.hasSpace()) {
      // The coordinator checks only its own disk.
      answer.accept(Result.failed(Errno.ENOSPC, "the MRC's disk is full"));
      return;
    }
    long ticket = local.random();
    local.change(
        new ChangeRecallPolicy(holder, ChangeRecallPolicy.RecallWaitPolicy.FOR_ANY),
        n -> n.transactions().prepare(id, shares, ticket),
        answer);
  }

  private static boolean needsSpace(TransactionParticipantOperation share) {
    return switch (share) {
      case TransactionParticipantOperation.Entry e -> e.from() == 0 && e.to() != 0;
      case TransactionParticipantOperation.Make m -> true;
      case TransactionParticipantOperation.Link l -> false; // only increments a count
      case TransactionParticipantOperation.Unlink u -> false;
      case TransactionParticipantOperation.RemoveDirectory d -> false;
      case TransactionParticipantOperation.Move m -> false;
      case TransactionParticipantOperation.AddToTrash _,
          TransactionParticipantOperation.TakeFromTrash _,
          TransactionParticipantOperation.Relink _ ->
          false;
    };
  }

  public void conclude(
      TransactionId id, long ticket, boolean commit, long holder, Consumer<Result<Done>> answer) {
    local.change(
        new ChangeRecallPolicy(
            holder,
            commit
                ? ChangeRecallPolicy.RecallWaitPolicy.FOR_ANY
                : ChangeRecallPolicy.RecallWaitPolicy.FOR_ITS_OWN),
        n -> n.transactions().conclude(id, ticket, commit),
        result -> {
          answer.accept(result);
          released.run();
        });
  }

  /**
   * Asks the coordinators for the outcomes of in-doubt transactions. Call about once a second.
   * Large numbers are polled page by page, because those of an unreachable coordinator linger.
   */
  public void pollCoordinators() {
    SequencedMap<TransactionId, Long> open =
        local.records().preparedTransactions(cursor, MAX_POLLED);
    open.forEach(
        (id, ticket) -> {
          if (ticket.equals(previouslyPrepared.get(id))) {
            peers.verdict(
                id,
                ticket,
                verdict -> {
                  if (verdict instanceof Result.Ok<Boolean>(Boolean commit)) {
                    conclude(id, ticket, commit, 0, done -> {});
                  }
                });
          }
        });
    boolean isPart = cursor.isPresent() || open.size() == MAX_POLLED;
    if (isPart && (open.isEmpty() || !previouslyPrepared.isEmpty())) {
      cursor = open.size() < MAX_POLLED ? Optional.empty() : Optional.of(open.lastEntry().getKey());
      previouslyPrepared = Map.of();
    } else {
      previouslyPrepared = open;
    }
  }
}
