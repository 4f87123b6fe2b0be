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

/** What one partition does for transactions that others, or it itself, coordinate. */
public final class Participant {
  /** Asked about at a time. */
  private static final int MAX_ASKED = 1_000;

  private final LocalPartition local;
  private final Peers peers;
  private final Runnable released;

  /** Those that were there at the last look, with their tickets. */
  private Map<TransactionId, Long> seen = Map.of();

  /** Behind which these begin, where there are too many for one look. */
  private Optional<TransactionId> from = Optional.empty();

  /**
   * Makes one.
   *
   * @param released a transaction has ended: who waited for it may try again
   */
  public Participant(LocalPartition local, Peers peers, Runnable released) {
    this.local = local;
    this.peers = peers;
    this.released = released;
  }

  public void prepare(
      TransactionId id, List<Share> shares, long holder, Consumer<Result<Vote>> answer) {
    if (shares.stream().anyMatch(Participant::grows) && !local.hasRoom()) {
      // Its coordinator, which has room, does not look here.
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
      case Share.Link l -> false; // a number more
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
   * Called every second or so: asks how transactions ended of which nobody has told. Where there
   * are many it takes some after the other: those of a coordinator that is away stay for long.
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
