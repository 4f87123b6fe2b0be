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
final class Trial {
  /** About the time that a transaction takes. */
  private static final Duration PAUSE = Duration.ofMillis(5);

  /** A longer walk means that the tree changes faster than it can be traversed. */
  private static final int MAX_STEPS = 10_000;

  /** Receives the outcome of the attempt. */
  interface End {
    /**
     * The transaction is committed with this reply. Participants may apply their operations later.
     */
    void decided(Outcome.Value value, Decision decision);

    /** The plan's read-only result is valid now. Stores it for retries if necessary. */
    void remember(NamespaceChange n, Result<Outcome.Value> finding);

    /**
     * The confirmation is durable. Returns false if a retry now requires the result to be stored.
     */
    boolean found(Result<Outcome.Value> finding);

    /**
     * A participant refused, possibly because entries have changed. A new attempt must lock them.
     */
    void doubted();

    /**
     * The attempt is aborted. ESTALE: another attempt may succeed. ETIMEDOUT: a partition was too
     * slow, or no client is waiting.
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

  /** Repeats the prepare request that a participant has refused. */
  private Optional<Runnable> refusing = Optional.empty();

  /**
   * Whether the decision may be in flight to the disk, so that only the records tell the outcome.
   */
  private boolean bound;

  /**
   * Creates an attempt without starting it.
   *
   * @param wanted whether a client is still waiting
   * @param until deadline in epoch milliseconds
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

  /** Aborts if the deadline has passed or no client is waiting. Call periodically. */
  void look() {
    if (!bound && (local.millis() > until || !wanted.getAsBoolean())) {
      drop(Errno.ETIMEDOUT, "transaction " + id + " timed out");
    }
  }

  // ---- prepare phase

  private void prepare(int partition, List<Share> shares) {
    if (!over) {
      boolean last = tickets.size() == promised.size() - 1;
      peers.prepare(partition, id, shares, holder, vote -> voted(partition, shares, last, vote));
    }
  }

  /**
   * Handles a participant's vote.
   *
   * @param last whether all other participants were prepared before this request was sent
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
   * Handles a refusal. It is conclusive only if all other participants were prepared, which fixes
   * the entries' targets. Otherwise the request is repeated once they are.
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
      drop(Errno.ESTALE, "an older transaction holds a conflicting lock");
    }
  }

  private void again(Runnable next) {
    look();
    if (!over) {
      local.later(PAUSE, next);
    }
  }

  // ---- cycle check

  private void climb(int way) {
    if (way == plan.ways().size()) {
      decide();
    } else {
      climb(way, plan.ways().get(way).from(), MAX_STEPS);
    }
  }

  /**
   * Walks towards the root. The moved directory is already locked, and no walk passes a directory
   * that another transaction has locked. Any cycle of moves would require that, so none can form.
   */
  private void climb(int way, long at, int steps) {
    long without = plan.ways().get(way).without();
    if (at == without) {
      drop(Errno.EINVAL, "directory " + without + " would become its own descendant");
    } else if (at == FileId.ROOT_INODE) {
      climb(way + 1);
    } else if (steps == 0) {
      drop(Errno.ESTALE, "the cycle check did not reach the root");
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
          // The disk may have hung meanwhile: never commit after the client has seen a failure.
          bound = n.isDecided(id);
          look();
          if (over) {
            return Result.failed(Errno.ESTALE, "aborted transaction " + id);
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
              drop(Errno.ESTALE, "another attempt has applied the change");
            }
            case Result.Ok<Decided>(Decided.Held held) -> waitFor(held.by(), this::decide);
            // The decision may be durable. The retry finds out, and nothing else may happen before.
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
            return Result.failed(Errno.ESTALE, "aborted transaction " + id);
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
    // A participant that misses this message polls for the outcome.
    promised.keySet().forEach(p -> peers.conclude(p, id, 0, false, 0, done -> {}));
  }
}
