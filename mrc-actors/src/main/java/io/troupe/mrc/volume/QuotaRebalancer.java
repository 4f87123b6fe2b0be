package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.QuotaGrantReply;
import io.troupe.actors.quota.QuotaReclaimReply;
import io.troupe.actors.time.StallExcludingClock;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.CrossPartitionQuotaTransfers;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.QuotaRecordReader;
import io.troupe.mrc.namespace.QuotaShortfall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Rebalances quota between partitions. The others {@linkplain CrossPartitionQuotaTransfers borrow}
 * from the first, which collects their unused quota when it runs short, and refuses a request only
 * after that.
 */
final class QuotaRebalancer implements MetadataChangeBatcher.QuotaSource {
  /** Coalesces the overdrafts of a recursive chown into few rounds. */
  private static final Duration SETTLE_DELAY = Duration.ofMillis(200);

  /** Longer than mounts take to return their allowances. Each search starts it again. */
  private static final Duration SCARCITY_PERIOD = Duration.ofSeconds(3);

  /** A request that waits for a round, and the quota that it needs. */
  private record Waiter(Amount needed, Consumer<QuotaGrantReply.Verdict> answer) {}

  private final int self;
  private final IntSupplier partitions;
  private final QuotaRecordReader records;
  private final OrphanQuotaTracker orphans;
  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;

  /** The accounts with a running round, and the requests that wait for the next one. */
  private final Map<Account, List<Waiter>> nextRoundWaiters = new HashMap<>();

  /** The waiters for each pending request to the first partition. */
  private final Map<QuotaShortfall, List<Consumer<QuotaGrantReply.Verdict>>> borrowing =
      new HashMap<>();

  private final Set<Account> overdrawn = new HashSet<>();

  /** How many recent rounds have found quota of each account in vouchers or allowances here. */
  private final Map<Account, Integer> scarce = new HashMap<>();

  /**
   * Creates the rebalancer of one partition.
   *
   * @param partitions the volume's partition count
   */
  QuotaRebalancer(
      PartitionId partition,
      IntSupplier partitions,
      QuotaRecordReader records,
      OrphanQuotaTracker orphans,
      PartitionRuntimeServices context,
      Consumer<QueuedMetadataChange<?>> changes) {
    this.self = partition.number();
    this.partitions = partitions;
    this.records = records;
    this.orphans = orphans;
    this.context = context;
    this.changes = changes;
  }

  @Override
  public void find(QuotaShortfall shortfall, Consumer<QuotaGrantReply.Verdict> answer) {
    context.schedule(
        Duration.ZERO,
        () -> {
          if (self == 0) {
            collect(shortfall.account(), shortfall.needed(), answer);
          } else {
            borrow(shortfall, answer);
          }
        });
  }

  @Override
  public void pause(LongConsumer action) {
    StallExcludingClock waited =
        new StallExcludingClock(QueuedMetadataChange.QUOTA_RETRY_DELAY, context::nanos);
    context.schedule(QueuedMetadataChange.QUOTA_RETRY_DELAY, () -> action.accept(waited.millis()));
  }

  @Override
  public void orphaned(long inode) {
    orphans.add(inode);
  }

  /**
   * Whether a change may be waiting for allowances to be returned, so that no new ones are granted.
   */
  boolean isScarce(Account account) {
    return scarce.containsKey(account);
  }

  /**
   * Returns the quota in local vouchers and allowances, and marks the account as scarce if there is
   * any.
   */
  private Amount markScarce(Account account) {
    Amount reserved = records.balance(account).reserved();
    if (!reserved.isNone()) {
      scarce.merge(account, 1, Integer::sum);
      context.schedule(
          SCARCITY_PERIOD, () -> scarce.computeIfPresent(account, (a, n) -> n > 1 ? n - 1 : null));
    }
    return reserved;
  }

  @Override
  public void settle(Account account) {
    if (overdrawn.add(account)) {
      context.schedule(
          SETTLE_DELAY,
          () -> {
            overdrawn.remove(account);
            commit(
                n ->
                    new QuotaShortfall(account, n.accounts().records().balance(account).consumed()),
                unknown -> settle(account),
                shortfall ->
                    find(
                        shortfall,
                        verdict -> {
                          if (verdict == QuotaGrantReply.Verdict.UNKNOWN) {
                            settle(account);
                          }
                        }));
          });
    }
  }

  // ---- in the other partitions

  private void borrow(QuotaShortfall shortfall, Consumer<QuotaGrantReply.Verdict> answer) {
    List<Consumer<QuotaGrantReply.Verdict>> waiting =
        borrowing.computeIfAbsent(shortfall, l -> new ArrayList<>());
    waiting.add(answer);
    if (waiting.size() > 1) {
      return;
    }
    Consumer<QuotaGrantReply.Verdict> all =
        verdict -> {
          borrowing.remove(shortfall);
          waiting.forEach(w -> w.accept(verdict));
        };
    // Report only returns that are durable.
    commit(
        n -> n.accounts().records().balance(shortfall.account()).given(),
        all,
        returned ->
            context.<QuotaGrantReply>ask(
                0,
                r ->
                    new VolumeCommand.Borrow(
                        shortfall.account(), self, shortfall.needed(), returned, r),
                lent -> borrowed(shortfall.account(), lent, all)));
  }

  private void borrowed(
      Account account, Result<QuotaGrantReply> answer, Consumer<QuotaGrantReply.Verdict> then) {
    if (answer instanceof Result.Ok<QuotaGrantReply>(QuotaGrantReply lent)) {
      changes.accept(
          QueuedMetadataChange.<Done>reclaiming(
              n -> {
                n.loans().borrowed(account, lent.total());
                return Result.ok(Done.DONE);
              },
              recorded ->
                  then.accept(
                      recorded instanceof Result.Ok<Done>
                          ? lent.verdict()
                          : QuotaGrantReply.Verdict.UNKNOWN)));
    } else {
      then.accept(QuotaGrantReply.Verdict.UNKNOWN);
    }
  }

  void returnUnused(VolumeCommand.Collect c) {
    markScarce(c.account());
    changes.accept(
        QueuedMetadataChange.<QuotaReclaimReply>reclaiming(
                n ->
                    Result.ok(
                        n.loans().returnUnused(c.account(), c.lent(), orphans.usage(c.account()))),
                c.replyTo()::tell)
            .synced());
  }

  // ---- in the first partition

  void lend(VolumeCommand.Borrow c) {
    Consumer<QuotaGrantReply.Verdict> failed =
        verdict ->
            c.refuse(
                Errno.EAGAIN,
                "the transfer of unused quota between partitions could not be committed");
    Consumer<QuotaGrantReply.Verdict> afterAll =
        otherwise ->
            commit(
                n -> n.loans().lend(c, 0),
                failed,
                lent ->
                    c.replyTo()
                        .tell(
                            Result.ok(
                                lent.verdict() == QuotaGrantReply.Verdict.GIVEN
                                    ? lent
                                    : new QuotaGrantReply(lent.total(), otherwise))));
    // Quota that a round has just collected must not be lent out again as surplus.
    int surplusDivisor = nextRoundWaiters.containsKey(c.account()) ? 0 : 2 * partitions.getAsInt();
    commit(
        n -> n.loans().lend(c, surplusDivisor),
        failed,
        lent -> {
          if (lent.verdict() == QuotaGrantReply.Verdict.GIVEN) {
            c.replyTo().tell(Result.ok(lent));
          } else {
            collect(c.account(), c.needed(), afterAll);
          }
        });
  }

  /**
   * Collects all quota that is unused at the time of this call.
   *
   * @param needed 0 for a resource that is not exhausted
   * @param answer receives the result that applies if the collected quota is insufficient
   */
  void collect(Account account, Amount needed, Consumer<QuotaGrantReply.Verdict> answer) {
    Waiter waiter = new Waiter(needed, answer);
    List<Waiter> waiting = nextRoundWaiters.get(account);
    if (waiting == null) {
      new CollectionRound(account, List.of(waiter)).begin();
    } else {
      waiting.add(waiter);
    }
  }

  /** One round through all other partitions. */
  private final class CollectionRound {
    private final Account account;
    private final List<Waiter> waiting;
    private final Map<Integer, QuotaReclaimReply> answers = new TreeMap<>();
    private final int others = partitions.getAsInt() - 1;
    private int replyCount;

    CollectionRound(Account account, List<Waiter> waiting) {
      this.account = account;
      this.waiting = waiting;
    }

    void begin() {
      Amount reserved = markScarce(account);
      if (others == 0) {
        end(Optional.of(reserved.plus(orphans.usage(account))));
        return;
      }
      nextRoundWaiters.put(account, new ArrayList<>());
      commit(
          n ->
              IntStream.rangeClosed(1, others)
                  .mapToObj(p -> n.accounts().records().loan(account, p).lent())
                  .toList(),
          unknown -> end(Optional.empty()),
          lent ->
              IntStream.rangeClosed(1, others)
                  .forEach(
                      p ->
                          context.<QuotaReclaimReply>ask(
                              p,
                              r -> new VolumeCommand.Collect(account, lent.get(p - 1), r),
                              answer -> onReply(p, answer))));
    }

    private void onReply(int partition, Result<QuotaReclaimReply> answer) {
      if (answer instanceof Result.Ok<QuotaReclaimReply>(QuotaReclaimReply returned)) {
        answers.put(partition, returned);
      }
      if (++replyCount == others) {
        commit(this::recordReturns, unknown -> end(Optional.empty()), this::end);
      }
    }

    private Optional<Amount> recordReturns(NamespaceWriter n) {
      answers.forEach((partition, returned) -> n.loans().collected(account, partition, returned));
      if (answers.size() < others) {
        return Optional.empty();
      }
      return Optional.of(
          answers.values().stream()
              .map(QuotaReclaimReply::vouched)
              .reduce(n.accounts().records().balance(account).reserved(), Amount::plus)
              .plus(orphans.usage(account)));
    }

    /**
     * Ends the round and answers its waiters.
     *
     * @param reserved the quota in all partitions' vouchers, allowances and recent orphans; empty
     *     if unknown
     */
    private void end(Optional<Amount> reserved) {
      List<Waiter> later = Optional.ofNullable(nextRoundWaiters.remove(account)).orElse(List.of());
      if (!later.isEmpty()) {
        new CollectionRound(account, later).begin();
      }
      for (Waiter w : waiting) {
        w.answer()
            .accept(
                reserved
                    .map(
                        v ->
                            v.within(w.needed()).isNone()
                                ? QuotaGrantReply.Verdict.REFUSED
                                : QuotaGrantReply.Verdict.NOT_YET)
                    .orElse(QuotaGrantReply.Verdict.UNKNOWN));
      }
    }
  }

  /** Continues when the change, and everything that it has read, is durable. */
  private <T> void commit(
      Function<NamespaceWriter, T> change,
      Consumer<QuotaGrantReply.Verdict> failed,
      Consumer<T> done) {
    changes.accept(
        QueuedMetadataChange.<T>reclaiming(
                n -> Result.ok(change.apply(n)),
                result -> {
                  if (result instanceof Result.Ok<T>(T value)) {
                    done.accept(value);
                  } else {
                    failed.accept(QuotaGrantReply.Verdict.UNKNOWN);
                  }
                })
            .synced());
  }
}
