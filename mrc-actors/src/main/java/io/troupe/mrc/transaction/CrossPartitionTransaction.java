package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.time.Backoff;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.ReplyCacheCodec;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import io.troupe.mrc.namespace.TransactionCommitRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Drives a client's change until it is answered. Each {@link TwoPhaseCommitAttempt} is planned
 * again, because a change that spanned partitions may have become local.
 */
final class CrossPartitionTransaction {
  /** A waiting client retries about once a second until its own timeout. */
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(5);

  /**
   * How long participants may stay prepared in the first attempt. The limit doubles with each
   * attempt, so that one succeeds even on slow disks.
   */
  private static final Backoff PREPARE_TIMEOUT = Backoff.ofMillis(2_000, 64_000);

  /** The upper bound of the random delay that lets competing transactions proceed. */
  private static final int MAX_BACKOFF_MILLIS = 30;

  private final TransactionCoordinator coordinator;
  private final LocalTransactionServices local;
  private final TransactionPlanner planner;
  private final TransactionMessageSender peers;
  private final VolumeCommand.Change change;
  private Optional<RequestAttemptContext> attempt;
  private final long startMillis;
  private long lastRequestMillis;
  private int attemptCount;

  /** Whether a mkdir overrides the placement and uses its parent's partition. */
  private boolean staysWithParent;

  /** Whether the result is stored for the client's retries. */
  private boolean isOutcomeStored;

  /**
   * Whether an entry has changed since authorization, so that the client must send a new request.
   */
  private boolean isOutdated;

  private final List<Consumer<Result<ReplyCacheEntry.Value>>> answers = new ArrayList<>();

  CrossPartitionTransaction(
      TransactionCoordinator coordinator,
      LocalTransactionServices local,
      TransactionMessageSender peers,
      TransactionPlanner planner,
      VolumeCommand.Change change,
      Optional<RequestAttemptContext> attempt,
      long requestedAt) {
    this.coordinator = coordinator;
    this.local = local;
    this.peers = peers;
    this.planner = planner;
    this.change = change;
    this.attempt = attempt;
    this.startMillis = local.millis();
    this.lastRequestMillis = requestedAt;
  }

  void onResult(Consumer<Result<ReplyCacheEntry.Value>> answer) {
    answers.add(answer);
  }

  /** Attaches a client's retry, which receives this transaction's result. */
  void join(RequestAttemptContext other, Consumer<Result<ReplyCacheEntry.Value>> answer) {
    answers.add(answer);
    lastRequestMillis = local.millis();
    attempt = attempt.map(a -> a.joinedBy(other));
  }

  private boolean isClientWaiting() {
    long now = local.millis();
    return now - lastRequestMillis <= CLIENT_TIMEOUT.toMillis()
        && attempt.filter(a -> a.isOver(Instant.ofEpochMilli(now))).isEmpty();
  }

  private ChangeRecallPolicy author() {
    return attempt.map(ChangeRecallPolicy::of).orElse(ChangeRecallPolicy.ANONYMOUS);
  }

  private boolean isRetried() {
    return attempt.filter(RequestAttemptContext::again).isPresent();
  }

  /** Tries the change locally first, which suffices if it is local or was already applied. */
  void begin() {
    // An earlier attempt may have succeeded before the disk became full.
    Function<NamespaceWriter, Result<ReplyCacheEntry.Value>> possible =
        NamespaceWriter.freesSpace(change) || local.hasSpace()
            ? this::apply
            : n -> Result.failed(Errno.ENOSPC, "the MRC's disk is full");
    local.change(
        author(),
        n -> {
          if (!isClientWaiting()) {
            return Result.failed(
                Errno.EAGAIN,
                "the client has stopped waiting for " + change.getClass().getSimpleName());
          }
          isOutcomeStored = isRetried();
          return attempt.isPresent()
              ? n.applyOnce(attempt.get(), ReplyCacheCodec.VALUE, possible)
              : possible.apply(n);
        },
        result -> {
          switch (result) {
            case Result.Failed<ReplyCacheEntry.Value> f when isOutdated -> answer(f);
            case Result.Failed<ReplyCacheEntry.Value> f when f.errno() == Errno.EXDEV ->
                planner.plan(change, this::planned);
            // The result may be an unstored no-op, and must also hold for the retries that came
            // since.
            case Result.Ok<ReplyCacheEntry.Value> ok when !isOutcomeStored && isRetried() ->
                begin();
            case Result.Ok<ReplyCacheEntry.Value> ok -> answer(ok);
            case Result.Failed<ReplyCacheEntry.Value> f -> retryOrFail(f);
          }
        });
  }

  private List<DentryPrecondition> preconditions() {
    return attempt.map(RequestAttemptContext::sightings).orElse(List.of());
  }

  private Result<ReplyCacheEntry.Value> apply(NamespaceWriter n) {
    isOutdated = !n.preconditionsHold(preconditions());
    if (isOutdated) {
      return DentryPrecondition.outdated();
    }
    return (staysWithParent ? n.withLocalDirectories() : n)
        .apply(change, attempt)
        .map(
            reply ->
                reply instanceof Attributes a
                    ? new ReplyCacheEntry.Value(a.inode(), false)
                    : ReplyCacheEntry.Value.DONE);
  }

  private void planned(Result<TransactionPlan> planned) {
    switch (planned) {
      case Result.Failed<TransactionPlan> f -> retryOrFail(f.as());
      case Result.Ok<TransactionPlan>(TransactionPlan plan) when !plan.satisfies(preconditions()) ->
          answer(DentryPrecondition.outdated());
      case Result.Ok<TransactionPlan>(TransactionPlan plan) -> startAttempt(plan);
    }
  }

  private void startAttempt(TransactionPlan plan) {
    TransactionId id = new TransactionId(startMillis, local.partition(), local.random());
    long time = PREPARE_TIMEOUT.delayAfter(attemptCount++).toMillis();
    TwoPhaseCommitAttempt twoPhaseCommitAttempt =
        new TwoPhaseCommitAttempt(
            local,
            peers,
            id,
            attempt.map(RequestAttemptContext::operation),
            author().holder(),
            plan,
            this::isClientWaiting,
            local.millis() + time,
            new TwoPhaseCommitAttempt.OutcomeListener() {
              @Override
              public void decided(ReplyCacheEntry.Value value, TransactionCommitRecord decision) {
                if (plan.isVisibleOnDecision()) {
                  answer(Result.ok(value));
                }
                coordinator.decided(
                    id, decision, author().holder(), () -> answer(Result.ok(value)));
              }

              @Override
              public void storeResult(
                  NamespaceWriter n, Result<ReplyCacheEntry.Value> readOnlyResult) {
                isOutcomeStored = isRetried();
                if (isOutcomeStored) {
                  n.applyOnce(attempt.orElseThrow(), ReplyCacheCodec.VALUE, same -> readOnlyResult);
                }
              }

              @Override
              public boolean confirmed(Result<ReplyCacheEntry.Value> readOnlyResult) {
                boolean ends = isOutcomeStored || !isRetried();
                if (ends) {
                  coordinator.aborted(id);
                  answer(readOnlyResult);
                }
                return ends;
              }

              @Override
              public void retryWithAllPrepared() {
                coordinator.aborted(id);
                startAttempt(plan.preparingAll());
              }

              @Override
              public void aborted(Result.Failed<ReplyCacheEntry.Value> why) {
                coordinator.aborted(id);
                if (why.errno() == Errno.ETIMEDOUT || why.errno() == Errno.ENOSPC) {
                  fallBackToParentPartition(why);
                } else {
                  retryOrFail(why);
                }
              }
            });
    coordinator.undecided(id, twoPhaseCommitAttempt);
    twoPhaseCommitAttempt.begin();
  }

  /** Retries a failed mkdir in its parent's partition, since any placement is valid. */
  private void fallBackToParentPartition(Result.Failed<ReplyCacheEntry.Value> why) {
    if (change instanceof VolumeCommand.MakeDirectory && !staysWithParent) {
      staysWithParent = true;
      local.schedule(Duration.ZERO, this::begin);
    } else {
      retryOrFail(why);
    }
  }

  /** Retries after a transient error for as long as the client may be waiting. */
  private void retryOrFail(Result.Failed<ReplyCacheEntry.Value> why) {
    boolean again =
        switch (why.errno()) {
          case ESTALE, EBUSY, EAGAIN, ETIMEDOUT -> true;
          default -> false;
        };
    if (again) {
      retry();
    } else {
      fail(why);
    }
  }

  private void retry() {
    if (!isClientWaiting()) {
      answer(
          Result.failed(
              Errno.EAGAIN,
              "partition "
                  + local.partition()
                  + " has not yet completed "
                  + change.getClass().getSimpleName()));
    } else {
      long pause = 1L + Math.floorMod(local.random(), MAX_BACKOFF_MILLIS);
      local.schedule(Duration.ofMillis(pause), this::begin);
    }
  }

  /**
   * Fails without a change. If the client has retried, the failure is stored first, so that an
   * attempt still in transit cannot succeed after the client has seen the failure.
   */
  private void fail(Result.Failed<ReplyCacheEntry.Value> result) {
    if (isRetried()) {
      local.change(
          n -> n.applyOnce(attempt.orElseThrow(), ReplyCacheCodec.VALUE, same -> result),
          this::answer);
    } else {
      answer(result);
    }
  }

  private void answer(Result<ReplyCacheEntry.Value> result) {
    coordinator.ended(this, attempt.map(RequestAttemptContext::operation));
    answers.forEach(a -> a.accept(result));
    answers.clear();
  }
}
