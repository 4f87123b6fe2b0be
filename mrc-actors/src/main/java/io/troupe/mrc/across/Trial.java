package io.troupe.mrc.across;

import io.troupe.actors.across.Climbed;
import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.across.Vote;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.OperationId;
import io.troupe.mrc.delegation.Author;
import io.troupe.mrc.namespace.Decided;
import io.troupe.mrc.namespace.Decision;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * One transaction: all others promise their shares, the way of a directory that moves is looked at,
 * and the coordinator decides in the commit that carries its own shares out. Until then it drops
 * the transaction by forgetting it.
 *
 * <p>Of two that want the same the older one keeps what it has and asks again; the younger one
 * gives up what it has. So they never wait for each other, and the oldest of all comes through.
 *
 * <p>What others have promised keeps names and directories from everybody. So a trial has a time,
 * whoever it waits for, this partition's own disk included; it ends when nobody waits for it, too.
 */
final class Trial {
  /** About the time that a transaction takes. */
  private static final Duration PAUSE = Duration.ofMillis(5);

  /** A tree that is deeper changes faster than it can be climbed. */
  private static final int MAX_STEPS = 10_000;

  /** How it ended. */
  interface End {
    /** It is decided: this is the answer. What others have promised may be done a little later. */
    void decided(Outcome.Value value, Decision decision);

    /**
     * What the plan has found is so at this moment; nothing is changed, but for what has to be
     * remembered of it.
     */
    void remember(NamespaceChange n, Result<Outcome.Value> finding);

    /** That is on the disk. False where more has to be remembered by now. */
    boolean found(Result<Outcome.Value> finding);

    /** One refuses its share, and the names may lead elsewhere by now: they have to be held. */
    void doubted();

    /**
     * It is dropped. ESTALE: another one may do better; ETIMEDOUT: somebody did not get on, or
     * nobody waits for it any more.
     */
    void dropped(Result.Failed<Outcome.Value> why);
  }

  private final LocalPartition local;
  private final Peers peers;
  private final TransactionId id;
  private final Optional<OperationId> operation;
  private final long holder;
  private final Plan plan;
  private final End end;
  private final Map<Integer, List<Share>> promised;
  private final Map<Integer, Long> tickets = new TreeMap<>();
  private final BooleanSupplier wanted;
  private final long until;
  private long made;
  private boolean over;

  /** Asks the one that has refused its share. */
  private Optional<Runnable> refusing = Optional.empty();

  /** The decision may be on its way to the disk: only what is found there says how it ends. */
  private boolean bound;

  /**
   * Not begun.
   *
   * @param wanted whether somebody still waits for it
   * @param until it has until then, in milliseconds since 1970
   */
  Trial(
      LocalPartition local,
      Peers peers,
      TransactionId id,
      Optional<OperationId> operation,
      long holder,
      Plan plan,
      BooleanSupplier wanted,
      long until,
      End end) {
    this.local = local;
    this.peers = peers;
    this.id = id;
    this.operation = operation;
    this.holder = holder;
    this.plan = plan;
    this.wanted = wanted;
    this.until = until;
    this.end = end;
    this.promised =
        plan.promised().stream()
            .collect(Collectors.groupingBy(Share::partition, TreeMap::new, Collectors.toList()));
  }

  void begin() {
    if (promised.isEmpty()) {
      climb(0);
    } else {
      promised.forEach(this::prepare);
    }
  }

  /** To be called now and then: drops what has taken too long, or what nobody waits for. */
  void look() {
    if (!bound && (local.millis() > until || !wanted.getAsBoolean())) {
      drop(Errno.ETIMEDOUT, "transaction " + id + " has waited for too long");
    }
  }

  // ---- promises

  private void prepare(int partition, List<Share> shares) {
    if (!over) {
      boolean last = tickets.size() == promised.size() - 1;
      peers.prepare(partition, id, shares, holder, vote -> voted(partition, shares, last, vote));
    }
  }

  /**
   * Takes an answer.
   *
   * @param last whether all others had promised before this one was asked
   */
  private void voted(int partition, List<Share> shares, boolean last, Result<Vote> vote) {
    if (over || tickets.containsKey(partition)) {
      return;
    }
    switch (vote) {
      case Result.Ok<Vote>(Vote.Ready ready) -> {
        tickets.put(partition, ready.ticket());
        made = ready.made() == 0 ? made : ready.made();
        if (tickets.size() == promised.size()) {
          climb(0);
        } else {
          askOnceMore();
        }
      }
      case Result.Ok<Vote>(Vote.Held held) -> waitFor(held.by(), () -> prepare(partition, shares));
      case Result.Failed<Vote> f when f.errno() == Errno.EAGAIN ->
          again(() -> prepare(partition, shares));
      case Result.Failed<Vote> f when f.errno() == Errno.ESTALE -> drop(f.errno(), f.detail());
      case Result.Failed<Vote> f -> refused(partition, shares, last, f);
    }
  }

  /**
   * A refusal counts if it is given while all others have promised: then it is about what the names
   * lead to. So it is asked for once more when they have.
   */
  private void refused(int partition, List<Share> shares, boolean last, Result.Failed<Vote> why) {
    if (plan.followsNames() && !plan.last().isEmpty()) {
      release();
      end.doubted();
    } else if (!plan.followsNames() || last || refusing.isPresent()) {
      drop(why.errno(), why.detail());
    } else {
      refusing = Optional.of(() -> prepare(partition, shares));
      askOnceMore();
    }
  }

  private void askOnceMore() {
    if (refusing.isPresent() && tickets.size() == promised.size() - 1) {
      Runnable ask = refusing.get();
      refusing = Optional.empty();
      ask.run();
    }
  }

  private void waitFor(TransactionId other, Runnable next) {
    if (id.compareTo(other) < 0) {
      again(next);
    } else {
      drop(Errno.ESTALE, "an older transaction goes first");
    }
  }

  private void again(Runnable next) {
    look();
    if (!over) {
      local.later(PAUSE, next);
    }
  }

  // ---- the way to the root

  private void climb(int way) {
    if (way == plan.ways().size()) {
      decide();
    } else {
      climb(way, plan.ways().get(way).from(), MAX_STEPS);
    }
  }

  /**
   * What moves was held before, and nobody climbs past what another one holds. Of directories that
   * would come to lie below each other in a circle, at least one would have been climbed past while
   * it was held: so there is none.
   */
  private void climb(int way, long at, int steps) {
    long without = plan.ways().get(way).without();
    if (at == without) {
      drop(Errno.EINVAL, "directory " + without + " would be below itself");
    } else if (at == FileId.ROOT_INODE) {
      climb(way + 1);
    } else if (steps == 0) {
      drop(Errno.ESTALE, "the way to the root does not end");
    } else {
      peers.climb(
          id,
          at,
          without,
          next -> {
            switch (next) {
              case Result.Ok<Climbed>(Climbed.To above) -> climb(way, above.directory(), steps - 1);
              case Result.Ok<Climbed>(Climbed.Held held) ->
                  waitFor(held.by(), () -> climb(way, at, steps));
              case Result.Failed<Climbed> f -> again(() -> climb(way, at, steps));
            }
          });
    }
  }

  // ---- the decision

  private void decide() {
    if (over) {
      return;
    }
    if (plan.finding().isPresent()) {
      confirm(plan.finding().get());
      return;
    }
    List<Share> last =
        plan.last().stream().map(s -> s instanceof Share.Entry e ? e.leadingTo(made) : s).toList();
    List<Decision.Stake> stakes = new ArrayList<>();
    tickets.forEach((partition, ticket) -> stakes.add(new Decision.Stake(partition, ticket)));
    Decision decision = new Decision(stakes);
    Outcome.Value value =
        new Outcome.Value(plan.inode() == Share.MADE ? made : plan.inode(), false);
    local.change(
        new Author(holder, Author.Waits.FOR_ITS_OWN),
        n -> {
          // The disk may have stood still since: who was told that it failed must not find it done.
          bound = n.isDecided(id);
          look();
          if (over) {
            return Result.failed(Errno.ESTALE, "nobody waits for transaction " + id);
          }
          Result<Decided> decided = n.decide(id, operation, last, decision, value);
          bound = decided instanceof Result.Ok<Decided>(Decided.Now now);
          return decided;
        },
        result -> {
          if (over) {
            return;
          }
          switch (result) {
            case Result.Ok<Decided>(Decided.Now now) -> {
              over = true;
              end.decided(now.answer(), decision);
            }
            case Result.Ok<Decided>(Decided.Before before) -> {
              drop(Errno.ESTALE, "another attempt was carried out");
            }
            case Result.Ok<Decided>(Decided.Held held) -> waitFor(held.by(), this::decide);
            // It may be decided: then the next time says so, and nothing else may be done before.
            case Result.Failed<Decided> f when f.errno() == Errno.EAGAIN || bound ->
                local.later(PAUSE, this::decide);
            case Result.Failed<Decided> f -> drop(f.errno(), f.detail());
          }
        });
  }

  private void confirm(Result<Outcome.Value> finding) {
    local.change(
        n -> {
          look();
          if (over) {
            return Result.failed(Errno.ESTALE, "nobody waits for transaction " + id);
          }
          Result<Vote> seen = n.confirm(id, plan.last());
          if (seen instanceof Result.Ok<Vote>(Vote.Ready ready)) {
            end.remember(n, finding);
          }
          return seen;
        },
        result -> {
          if (over) {
            return;
          }
          switch (result) {
            case Result.Ok<Vote>(Vote.Ready ready) -> {
              if (end.found(finding)) {
                release();
              } else {
                again(this::decide);
              }
            }
            case Result.Ok<Vote>(Vote.Held held) -> waitFor(held.by(), this::decide);
            case Result.Failed<Vote> f when f.errno() == Errno.EAGAIN -> again(this::decide);
            case Result.Failed<Vote> f -> drop(f.errno(), f.detail());
          }
        });
  }

  private void drop(Errno errno, String detail) {
    if (!over) {
      release();
      end.dropped(new Result.Failed<>(errno, detail));
    }
  }

  private void release() {
    over = true;
    // Who does not hear of it asks for the verdict.
    promised.keySet().forEach(p -> peers.conclude(p, id, 0, false, 0, done -> {}));
  }
}
