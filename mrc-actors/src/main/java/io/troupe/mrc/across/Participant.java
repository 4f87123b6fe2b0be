package io.troupe.mrc.across;

import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.across.Vote;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.mrc.delegation.Author;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Consumer;

/** A partition's participant side of two-phase commit, for both remote and local coordinators. */
public final class Participant {
  /** The maximum number of transactions in one poll. */
  private static final int MAX_ASKED = 1_000;

  private final LocalPartition local;
  private final Peers peers;
  private final Runnable released;

  /** The prepared transactions at the previous poll, with their tickets. */
  private Map<TransactionId, Long> seen = Map.of();

  /** The position after which the current page starts, if there are too many for one poll. */
  private Optional<TransactionId> from = Optional.empty();

  /**
   * Creates a participant.
   *
   * @param released runs when a transaction has ended, so that blocked requests can retry
   */
  public Participant(LocalPartition local, Peers peers, Runnable released) {
    this.local = local;
    this.peers = peers;
    this.released = released;
  }

  public void prepare(
      TransactionId id, List<Share> shares, long holder, Consumer<Result<Vote>> answer) {
    if (shares.stream().anyMatch(Participant::grows) && !local.hasRoom()) {
      // The coordinator checks only its own disk.
      answer.accept(Result.failed(Errno.ENOSPC, "the MRC's disk is full"));
      return;
    }
    long ticket = local.random();
    local.change(
        new Author(holder, Author.Waits.FOR_ANY), n -> n.prepare(id, shares, ticket), answer);
  }

  private static boolean grows(Share share) {
    return switch (share) {
      case Share.Entry e -> e.from() == 0 && e.to() != 0;
      case Share.Make m -> true;
      case Share.Link l -> false; // only increments a count
      case Share.Unlink u -> false;
      case Share.RemoveDirectory d -> false;
      case Share.Move m -> false;
    };
  }

  public void conclude(
      TransactionId id, long ticket, boolean carryOut, long holder, Consumer<Result<Done>> answer) {
    local.change(
        new Author(holder, carryOut ? Author.Waits.FOR_ANY : Author.Waits.FOR_ITS_OWN),
        n -> n.conclude(id, ticket, carryOut),
        result -> {
          answer.accept(result);
          released.run();
        });
  }

  /**
   * Asks the coordinators for the outcomes of in-doubt transactions. Call about once a second.
   * Large numbers are polled page by page, because those of an unreachable coordinator linger.
   */
  public void look() {
    SequencedMap<TransactionId, Long> open = local.records().intents(from, MAX_ASKED);
    open.forEach(
        (id, ticket) -> {
          if (ticket.equals(seen.get(id))) {
            peers.verdict(
                id,
                ticket,
                verdict -> {
                  if (verdict instanceof Result.Ok<Boolean>(Boolean carryOut)) {
                    conclude(id, ticket, carryOut, 0, done -> {});
                  }
                });
          }
        });
    boolean isPart = from.isPresent() || open.size() == MAX_ASKED;
    if (isPart && (open.isEmpty() || !seen.isEmpty())) {
      from = open.size() < MAX_ASKED ? Optional.empty() : Optional.of(open.lastEntry().getKey());
      seen = Map.of();
    } else {
      seen = open;
    }
  }
}
