package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.QuotaGrantReply;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.QuotaShortfall;
import io.troupe.mrc.namespace.RecordCacheMiss;
import io.troupe.mrc.namespace.ReplyCacheCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * A change that waits for its batch, with the callbacks that receive its result after the commit.
 */
final class QueuedMetadataChange<T> {
  /** The delay between requests for quota that is tied up in vouchers or allowances. */
  static final Duration QUOTA_RETRY_DELAY = Duration.ofMillis(100);

  /** Mounts return what they have not used within two seconds, if their timers are punctual. */
  private static final long MAX_PAUSED_MILLIS = 4_000;

  /** The request of a client that may retry. */
  private record RetryableRequest<T>(
      RequestAttemptContext attempt, ReplyCacheCodec<T> replyCacheCodec) {
    RetryableRequest<T> joinedBy(RetryableRequest<T> other) {
      return new RetryableRequest<>(attempt.joinedBy(other.attempt), replyCacheCodec);
    }
  }

  private final Function<NamespaceWriter, Result<T>> change;
  private BiFunction<NamespaceWriter, Supplier<Result<T>>, Result<T>> wrapper =
      (n, inner) -> inner.get();
  private final boolean reclaims;
  private boolean syncs;
  private Optional<RetryableRequest<T>> request = Optional.empty();
  private Instant requestedAt = Instant.MAX;
  private ChangeRecallPolicy author = ChangeRecallPolicy.ANONYMOUS;
  private Function<T, List<Long>> exclusiveInodes = value -> List.of();

  /** False for the Volume's internal changes, which do not wait for holders' buffered changes. */
  private boolean waitsForHolders;

  /** The results of quota requests that were not fully granted. */
  private Map<Account, QuotaGrantReply.Verdict> quotaResults = Map.of();

  private boolean waitsForVouchers;
  private boolean runsWhileFrozen;
  private long pausedMillis;
  private int cacheMisses;
  private boolean isUnordered;
  private boolean holdsQueue;

  /** Each callback runs immediately, and sends its replies through the executor. */
  private final List<BiConsumer<Result<T>, Executor>> callbacks = new ArrayList<>(1);

  private QueuedMetadataChange(
      Function<NamespaceWriter, Result<T>> change,
      BiConsumer<Result<T>, Executor> answer,
      boolean reclaims) {
    this.change = change;
    this.reclaims = reclaims;
    callbacks.add(answer);
  }

  /** Creates a change that needs disk space. */
  static <T> QueuedMetadataChange<T> growing(
      Function<NamespaceWriter, Result<T>> change, Consumer<Result<T>> answer) {
    return new QueuedMetadataChange<>(change, afterRecalls(answer), false);
  }

  /**
   * Creates a change that needs disk space, and whose callback runs before the next batch even if
   * the reply still waits for recalls.
   */
  static <T> QueuedMetadataChange<T> opening(
      Function<NamespaceWriter, Result<T>> change, BiConsumer<Result<T>, Executor> answer) {
    return new QueuedMetadataChange<>(change, answer, false);
  }

  /** Like {@link #opening}, but accepted on a full disk. */
  static <T> QueuedMetadataChange<T> reclaimingAndOpening(
      Function<NamespaceWriter, Result<T>> change, BiConsumer<Result<T>, Executor> answer) {
    return new QueuedMetadataChange<>(change, answer, true);
  }

  private static <T> BiConsumer<Result<T>, Executor> afterRecalls(Consumer<Result<T>> answer) {
    return (result, recalled) -> recalled.execute(() -> answer.accept(result));
  }

  /** Creates a change that frees space, and is therefore accepted on a full disk. */
  static <T> QueuedMetadataChange<T> reclaiming(
      Function<NamespaceWriter, Result<T>> change, Consumer<Result<T>> answer) {
    return new QueuedMetadataChange<>(change, afterRecalls(answer), true);
  }

  /** Makes the change take effect once across the client's retries. */
  QueuedMetadataChange<T> once(RequestAttemptContext attempt, ReplyCacheCodec<T> replyCacheCodec) {
    request = Optional.of(new RetryableRequest<>(attempt, replyCacheCodec));
    return by(ChangeRecallPolicy.of(attempt));
  }

  QueuedMetadataChange<T> by(ChangeRecallPolicy newAuthor) {
    author = newAuthor;
    waitsForHolders = true;
    return this;
  }

  /** Adds code that runs before or after the change. */
  QueuedMetadataChange<T> wrappedBy(
      BiFunction<NamespaceWriter, Supplier<Result<T>>, Result<T>> wrapper) {
    this.wrapper = wrapper;
    return this;
  }

  /** Makes the change fail with EBUSY if the missing quota is tied up in vouchers. */
  QueuedMetadataChange<T> waitingForVouchers() {
    waitsForVouchers = true;
    return this;
  }

  /** Applies the change even if other clients hold its inodes exclusively. */
  QueuedMetadataChange<T> ignoringExclusiveHolders() {
    waitsForHolders = false;
    return this;
  }

  /**
   * Lets later changes overtake this internal one after a cache miss, as they overtake a client's.
   * It must check all its preconditions when it is applied.
   */
  QueuedMetadataChange<T> unordered() {
    isUnordered = true;
    return this;
  }

  /** Whether later changes have to wait while this one's records are loaded. */
  boolean holdsQueue() {
    return holdsQueue;
  }

  void releaseQueue() {
    holdsQueue = false;
  }

  /** Applies the change even while a snapshot is taken, because that waits for it. */
  QueuedMetadataChange<T> evenIfFrozen() {
    runsWhileFrozen = true;
    return this;
  }

  /** Whether this is a client's change, which has to wait while a snapshot is taken. */
  boolean waitsWhileFrozen() {
    return waitsForHolders && !runsWhileFrozen;
  }

  /** Grants the author exclusive delegations of some changed inodes. */
  QueuedMetadataChange<T> grantingExclusive(Function<T, List<Long>> inodes) {
    exclusiveInodes = inodes;
    return this;
  }

  /** Grants the author an exclusive delegation of the file that it writes, if requested. */
  QueuedMetadataChange<T> writing(ToLongFunction<T> file) {
    return grantingExclusive(
        value ->
            request.filter(a -> a.attempt().alone()).isPresent()
                ? List.of(file.applyAsLong(value))
                : List.of());
  }

  /**
   * Adds an action that runs when the batch has ended, before the reply and without waiting for
   * recalls.
   */
  QueuedMetadataChange<T> whenEnded(Runnable action) {
    callbacks.addFirst((result, recalled) -> action.run());
    return this;
  }

  /** Delays the reply until the change and all earlier acknowledged ones are synced. */
  QueuedMetadataChange<T> synced() {
    syncs = true;
    return this;
  }

  /** Creates an empty change that syncs all earlier ones, even on a full disk. */
  static QueuedMetadataChange<Done> sync(Consumer<Result<Done>> answer) {
    return reclaiming(n -> Result.ok(Done.DONE), answer).synced();
  }

  /**
   * Creates a synced step of a transaction. EAGAIN means that its outcome is unknown, and any other
   * failure that it was not applied.
   */
  static <T> QueuedMetadataChange<T> transactional(
      Function<NamespaceWriter, Result<T>> change, Consumer<Result<T>> answer) {
    List<Result<T>> applied = new ArrayList<>(1);
    return QueuedMetadataChange.<T>reclaiming(
            n -> {
              Result<T> result = change.apply(n);
              applied.clear(); // the batch may be rebuilt
              applied.add(result);
              return result;
            },
            result -> answer.accept(transactional(result, applied)))
        .synced();
  }

  private static <T> Result<T> transactional(Result<T> result, List<Result<T>> applied) {
    if (result instanceof Result.Ok<T> || applied.isEmpty()) {
      return result;
    }
    return applied.getFirst() instanceof Result.Failed<T> refused
        ? refused
        : Result.failed(Errno.EAGAIN, "the metadata change may or may not have been committed");
  }

  boolean reclaims() {
    return reclaims;
  }

  /** Whether its answer waits for the disk, whatever the partition's setting. */
  boolean syncs() {
    return syncs;
  }

  /** Records the time of the latest request or retry. */
  void requestedAt(Instant now) {
    requestedAt = now;
  }

  /**
   * Whether the client has stopped retrying and seen a failure, so that the change must not run.
   */
  boolean isExpired(Instant now) {
    return request.isPresent()
        && (requestedAt.isBefore(now.minus(StartupRequestStash.MAX_WAIT))
            || request.get().attempt().isOver(now));
  }

  /** Returns the operation id; empty if the change is never retried. */
  Optional<OperationId> id() {
    return request.map(a -> a.attempt().operation());
  }

  /** Merges another attempt of the same change, which receives this one's result. */
  @SuppressWarnings("unchecked") // attempts of one change have the same result type
  void join(QueuedMetadataChange<?> attempt) {
    QueuedMetadataChange<T> same = (QueuedMetadataChange<T>) attempt;
    callbacks.addAll(same.callbacks);
    syncs |= same.syncs;
    request = request.flatMap(ownRequest -> same.request.map(ownRequest::joinedBy));
  }

  /**
   * Applies the change to the batch's overlay.
   *
   * @param diskSpace whether changes that need space are accepted
   * @param guarded runs a reply that may read records
   * @param retry runs when a blocked change may be retried
   * @return the action that replies; empty if the change waits for a holder's flush, quota or the
   *     disk, in which case the overlay must be discarded
   */
  Optional<Runnable> apply(
      NamespaceWriter namespace,
      DiskSpaceStatus diskSpace,
      DelegationTable delegations,
      MetadataChangeBatcher.QuotaSource quotaSource,
      CacheMissLoader loader,
      Consumer<Runnable> guarded,
      Runnable retry) {
    Function<NamespaceWriter, Result<T>> possible =
        diskSpace == DiskSpaceStatus.THERE || reclaims
            ? n -> wrapper.apply(n, () -> change.apply(n))
            : n -> diskSpace.refusal();
    namespace.accounts().refuseWith(this::refusal);
    Result<T> result;
    boolean outer = loader.begin(cacheMisses);
    try {
      // An earlier attempt may have succeeded before the disk became full.
      result =
          request.isPresent()
              ? namespace.applyOnce(
                  request.get().attempt(), request.get().replyCacheCodec(), possible)
              : possible.apply(namespace);
    } catch (RecordCacheMiss miss) {
      holdsQueue = !waitsForHolders && !isUnordered;
      loader.load(
          miss,
          cacheMisses,
          misses -> {
            cacheMisses = misses;
            retry.run();
          });
      return Optional.empty();
    } finally {
      loader.end(outer);
    }
    List<Long> changedKeys = namespace.endOperation();
    List<Long> readInodes = namespace.takeReadInodes();
    Optional<QuotaShortfall> shortfall = namespace.accounts().takeShortfall();
    List<Account> overdrawn = namespace.accounts().takeOverdrawn();
    if (waitsForHolders && delegations.blocks(author, readInodes, retry)) {
      return Optional.empty();
    }
    if (shortfall.isPresent() && !quotaResults.containsKey(shortfall.get().account())) {
      quotaSource.find(
          shortfall.get(),
          verdict -> {
            if (verdict == QuotaGrantReply.Verdict.NOT_YET
                && !waitsForVouchers
                && pausedMillis < MAX_PAUSED_MILLIS) {
              quotaSource.pause(
                  millis -> {
                    pausedMillis += millis;
                    retry.run();
                  });
              return;
            }
            if (verdict != QuotaGrantReply.Verdict.GIVEN) {
              quotaResults = new HashMap<>(quotaResults);
              quotaResults.put(shortfall.get().account(), verdict);
            }
            retry.run();
          });
      return Optional.empty();
    }
    delegations.changing(changedKeys);
    return Optional.of(
        () -> {
          overdrawn.forEach(quotaSource::settle);
          Executor recalled =
              isInterim(result)
                  ? Runnable::run
                  : delegations.changed(
                      author, changedKeys, exclusiveInodes(result), result instanceof Result.Ok<T>);
          answer(result, answer -> recalled.execute(() -> guarded.accept(answer)));
        });
  }

  /** A shortfall is final only once all partitions have reported that they have no quota left. */
  private Errno refusal(Account account) {
    return switch (quotaResults.getOrDefault(account, QuotaGrantReply.Verdict.UNKNOWN)) {
      case UNKNOWN, GIVEN -> Errno.EAGAIN;
      case NOT_YET -> waitsForVouchers ? Errno.EBUSY : Errno.EDQUOT;
      case REFUSED -> Errno.EDQUOT;
    };
  }

  private static boolean isInterim(Result<?> result) {
    return result instanceof Result.Failed<?> f && NamespaceWriter.isInterim(f.errno());
  }

  private List<Long> exclusiveInodes(Result<T> result) {
    return result instanceof Result.Ok<T>(T value) ? exclusiveInodes.apply(value) : List.of();
  }

  void fail(Errno errno, String detail) {
    answer(Result.failed(errno, detail), Runnable::run);
  }

  private void answer(Result<T> result, Executor recalled) {
    callbacks.forEach(a -> a.accept(result, recalled));
  }
}
