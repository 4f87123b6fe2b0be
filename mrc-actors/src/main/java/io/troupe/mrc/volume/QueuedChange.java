package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Lent;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.OperationId;
import io.troupe.mrc.delegation.Author;
import io.troupe.mrc.delegation.Grants;
import io.troupe.mrc.namespace.Lack;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Replay;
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
 * One change that waits for its batch, and who is to be told of its outcome once that is durable.
 */
final class QueuedChange<T> {
  /** Between two searches for quota that vouchers or allowances hold. */
  static final Duration ROOM_PAUSE = Duration.ofMillis(100);

  /** Mounts return what they have not used within two seconds, if their timers are punctual. */
  private static final long MAX_PAUSED_MILLIS = 4_000;

  /** By a client that may do so again. */
  private record Asked<T>(Attempt attempt, Replay<T> replay) {
    Asked<T> joinedBy(Asked<T> other) {
      return new Asked<>(attempt.joinedBy(other.attempt), replay);
    }
  }

  private final Function<NamespaceChange, Result<T>> change;
  private BiFunction<NamespaceChange, Supplier<Result<T>>, Result<T>> frame =
      (n, inner) -> inner.get();
  private final boolean reclaims;
  private boolean syncs;
  private Optional<Asked<T>> asked = Optional.empty();
  private Instant askedAt = Instant.MAX;
  private Author author = Author.NOBODY;
  private Function<T, List<Long>> alone = value -> List.of();

  /** What the Volume does by itself, it does whatever holders have deferred. */
  private boolean yields;

  /** Of searches for room that have not found all that was wanted. */
  private Map<Account, Lent.Verdict> verdicts = Map.of();

  private boolean waitsForVouchers;
  private long pausedMillis;

  /** Each is told at once, and tells others by the executor. */
  private final List<BiConsumer<Result<T>, Executor>> answers = new ArrayList<>(1);

  private QueuedChange(
      Function<NamespaceChange, Result<T>> change,
      BiConsumer<Result<T>, Executor> answer,
      boolean reclaims) {
    this.change = change;
    this.reclaims = reclaims;
    answers.add(answer);
  }

  /** One that needs space. */
  static <T> QueuedChange<T> growing(
      Function<NamespaceChange, Result<T>> change, Consumer<Result<T>> answer) {
    return new QueuedChange<>(change, afterRecalls(answer), false);
  }

  /** The same where the next batch has to know of the outcome, though its answer may still wait. */
  static <T> QueuedChange<T> opening(
      Function<NamespaceChange, Result<T>> change, BiConsumer<Result<T>, Executor> answer) {
    return new QueuedChange<>(change, answer, false);
  }

  /** The same where it is accepted on a full disk. */
  static <T> QueuedChange<T> reclaimingAndOpening(
      Function<NamespaceChange, Result<T>> change, BiConsumer<Result<T>, Executor> answer) {
    return new QueuedChange<>(change, answer, true);
  }

  private static <T> BiConsumer<Result<T>, Executor> afterRecalls(Consumer<Result<T>> answer) {
    return (result, recalled) -> recalled.execute(() -> answer.accept(result));
  }

  /** One that frees space, so that it is accepted on a full disk. */
  static <T> QueuedChange<T> reclaiming(
      Function<NamespaceChange, Result<T>> change, Consumer<Result<T>> answer) {
    return new QueuedChange<>(change, afterRecalls(answer), true);
  }

  /** The same for a client that may ask for it again. */
  QueuedChange<T> once(Attempt attempt, Replay<T> replay) {
    asked = Optional.of(new Asked<>(attempt, replay));
    return by(Author.of(attempt));
  }

  QueuedChange<T> by(Author who) {
    author = who;
    yields = true;
    return this;
  }

  /** The same, with something before or behind its change. */
  QueuedChange<T> around(BiFunction<NamespaceChange, Supplier<Result<T>>, Result<T>> frame) {
    this.frame = frame;
    return this;
  }

  /** The same, refused with EBUSY where vouchers have the room that it lacks. */
  QueuedChange<T> patient() {
    waitsForVouchers = true;
    return this;
  }

  /** The same, carried out though others hold alone what it rests on. */
  QueuedChange<T> regardless() {
    yields = false;
    return this;
  }

  /** The same, after which its author holds some of what it has changed alone. */
  QueuedChange<T> leaving(Function<T, List<Long>> inodes) {
    alone = inodes;
    return this;
  }

  /** The same, of a client that writes to a file, and may want to do so alone. */
  QueuedChange<T> writing(ToLongFunction<T> file) {
    return leaving(
        value ->
            asked.filter(a -> a.attempt().alone()).isPresent()
                ? List.of(file.applyAsLong(value))
                : List.of());
  }

  /** The same, with an action for when its batch has ended, before the answer and any recall. */
  QueuedChange<T> whenEnded(Runnable action) {
    answers.addFirst((result, recalled) -> action.run());
    return this;
  }

  /** The same, answered when it is on the disk, with all that was acknowledged before it. */
  QueuedChange<T> synced() {
    syncs = true;
    return this;
  }

  /** Nothing but that all before it is on the disk, full as that may be. */
  static QueuedChange<Done> sync(Consumer<Result<Done>> answer) {
    return reclaiming(n -> Result.ok(Done.DONE), answer).synced();
  }

  /**
   * One of a transaction: synced, and its answer is certain. EAGAIN says that nobody knows whether
   * it was carried out, any other failure that it was not.
   */
  static <T> QueuedChange<T> certain(
      Function<NamespaceChange, Result<T>> change, Consumer<Result<T>> answer) {
    List<Result<T>> applied = new ArrayList<>(1);
    return QueuedChange.<T>reclaiming(
            n -> {
              Result<T> result = change.apply(n);
              applied.clear(); // a batch may be begun anew
              applied.add(result);
              return result;
            },
            result -> answer.accept(certain(result, applied)))
        .synced();
  }

  private static <T> Result<T> certain(Result<T> result, List<Result<T>> applied) {
    if (result instanceof Result.Ok<T> || applied.isEmpty()) {
      return result;
    }
    return applied.getFirst() instanceof Result.Failed<T> refused
        ? refused
        : Result.failed(Errno.EAGAIN, "the change may be lost");
  }

  boolean reclaims() {
    return reclaims;
  }

  /** Whether its answer waits for the disk, whatever the partition's setting. */
  boolean syncs() {
    return syncs;
  }

  /** Somebody wants it done, for the first time or again. */
  void askedAt(Instant now) {
    askedAt = now;
  }

  /**
   * Whether its client, which asks again as long as it waits, was told by now that it failed: it is
   * not to happen any more.
   */
  boolean isGivenUp(Instant now) {
    return asked.isPresent()
        && (askedAt.isBefore(now.minus(Early.KEPT)) || asked.get().attempt().isOver(now));
  }

  /** Empty where it is not asked for again. */
  Optional<OperationId> id() {
    return asked.map(a -> a.attempt().operation());
  }

  /** Another attempt of the same change is told what this one comes to. */
  @SuppressWarnings("unchecked") // the same change has the same answer
  void join(QueuedChange<?> attempt) {
    QueuedChange<T> same = (QueuedChange<T>) attempt;
    answers.addAll(same.answers);
    syncs |= same.syncs;
    asked = asked.flatMap(mine -> same.asked.map(mine::joinedBy));
  }

  /**
   * Carries the change out on the batch's overlay; returns what answers.
   *
   * @param room for what needs it
   * @param guarded runs an answer that may read records
   * @param again is run when it may be tried anew
   * @return empty where a holder has to hand over first, or room is looked for: the overlay is of
   *     no use then
   */
  Optional<Runnable> apply(
      NamespaceChange namespace,
      Room room,
      Grants grants,
      Batches.Lender lender,
      Consumer<Runnable> guarded,
      Runnable again) {
    Function<NamespaceChange, Result<T>> possible =
        room == Room.THERE || reclaims
            ? n -> frame.apply(n, () -> change.apply(n))
            : n -> room.refusal();
    namespace.accounts().refuseWith(this::refusal);
    // An attempt before may have been carried out while there was room.
    Result<T> result =
        asked.isPresent()
            ? namespace.once(asked.get().attempt(), asked.get().replay(), possible)
            : possible.apply(namespace);
    List<Long> subjects = namespace.ended();
    List<Long> looks = namespace.takeLooks();
    Optional<Lack> lack = namespace.accounts().takeLack();
    List<Account> overdrawn = namespace.accounts().takeOverdrawn();
    if (yields && grants.holdsBack(author, looks, again)) {
      return Optional.empty();
    }
    if (lack.isPresent() && !verdicts.containsKey(lack.get().account())) {
      lender.find(
          lack.get(),
          verdict -> {
            if (verdict == Lent.Verdict.NOT_YET
                && !waitsForVouchers
                && pausedMillis < MAX_PAUSED_MILLIS) {
              lender.pause(
                  millis -> {
                    pausedMillis += millis;
                    again.run();
                  });
              return;
            }
            if (verdict != Lent.Verdict.GIVEN) {
              verdicts = new HashMap<>(verdicts);
              verdicts.put(lack.get().account(), verdict);
            }
            again.run();
          });
      return Optional.empty();
    }
    grants.changing(subjects);
    return Optional.of(
        () -> {
          overdrawn.forEach(lender::settle);
          Executor recalled =
              isInterim(result)
                  ? Runnable::run
                  : grants.changed(author, subjects, alone(result), result instanceof Result.Ok<T>);
          answer(result, answer -> recalled.execute(() -> guarded.accept(answer)));
        });
  }

  /** A lack is final only once all partitions have said that they have no room. */
  private Errno refusal(Account account) {
    return switch (verdicts.getOrDefault(account, Lent.Verdict.UNKNOWN)) {
      case UNKNOWN, GIVEN -> Errno.EAGAIN;
      case NOT_YET -> waitsForVouchers ? Errno.EBUSY : Errno.EDQUOT;
      case REFUSED -> Errno.EDQUOT;
    };
  }

  private static boolean isInterim(Result<?> result) {
    return result instanceof Result.Failed<?> f && NamespaceChange.isInterim(f.errno());
  }

  private List<Long> alone(Result<T> result) {
    return result instanceof Result.Ok<T>(T value) ? alone.apply(value) : List.of();
  }

  void fail(Errno errno, String detail) {
    answer(Result.failed(errno, detail), Runnable::run);
  }

  private void answer(Result<T> result, Executor recalled) {
    answers.forEach(a -> a.accept(result, recalled));
  }
}
