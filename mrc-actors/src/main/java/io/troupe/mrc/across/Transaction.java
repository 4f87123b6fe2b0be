package io.troupe.mrc.across;

import io.troupe.actors.across.TransactionId;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.Sighting;
import io.troupe.mrc.delegation.Author;
import io.troupe.mrc.namespace.Decision;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Outcome;
import io.troupe.mrc.namespace.Replay;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Drives a client's change until it is answered. Each {@link Trial} is planned again, because a
 * change that spanned partitions may have become local.
 */
final class Transaction {
  /** A waiting client retries about once a second until its own timeout. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /**
   * How long participants may stay prepared in the first attempt. The limit doubles with each
   * attempt, so that one succeeds even on slow disks.
   */
  private static final Duration FIRST_TRIAL = Duration.ofSeconds(2);

  private static final int MAX_DOUBLED = 5;

  /** The upper bound of the random delay that lets competing transactions proceed. */
  private static final int MAX_PAUSE_MILLIS = 30;

  private final Coordinator coordinator;
  private final LocalPartition local;
  private final Planner planner;
  private final Peers peers;
  private Task task;
  private Optional<Attempt> attempt;
  private final long since;
  private long lastAsked;
  private int trials;

  /** Whether the result is stored for the client's retries. */
  private boolean remembered;

  /**
   * Whether an entry has changed since authorization, so that the client must send a new request.
   */
  private boolean isOutdated;

  private final List<Consumer<Result<Outcome.Value>>> answers = new ArrayList<>();

  Transaction(
      Coordinator coordinator,
      LocalPartition local,
      Peers peers,
      Planner planner,
      Task task,
      Optional<Attempt> attempt,
      long asked) {
    this.coordinator = coordinator;
    this.local = local;
    this.peers = peers;
    this.planner = planner;
    this.task = task;
    this.attempt = attempt;
    this.since = local.millis();
    this.lastAsked = asked;
  }

  void answers(Consumer<Result<Outcome.Value>> answer) {
    answers.add(answer);
  }

  /** Attaches a client's retry, which receives this transaction's result. */
  void join(Attempt other, Consumer<Result<Outcome.Value>> answer) {
    answers.add(answer);
    lastAsked = local.millis();
    attempt = attempt.map(a -> a.joinedBy(other));
  }

  private boolean isWanted() {
    long now = local.millis();
    return now - lastAsked <= PATIENCE.toMillis()
        && attempt.filter(a -> a.isOver(Instant.ofEpochMilli(now))).isEmpty();
  }

  private Author author() {
    return attempt.map(Author::of).orElse(Author.NOBODY);
  }

  private boolean isAskedAgain() {
    return attempt.filter(Attempt::again).isPresent();
  }

  /** Tries the change locally first, which suffices if it is local or was already applied. */
  void begin() {
    // An earlier attempt may have succeeded before the disk became full.
    Function<NamespaceChange, Result<Outcome.Value>> possible =
        task.reclaims() || local.hasRoom()
            ? this::apply
            : n -> Result.failed(Errno.ENOSPC, "the MRC's disk is full");
    local.change(
        author(),
        n -> {
          if (!isWanted()) {
            return Result.failed(Errno.EAGAIN, "the client has stopped waiting for " + task);
          }
          remembered = isAskedAgain();
          return attempt.isPresent()
              ? n.once(attempt.get(), Replay.VALUE, possible)
              : possible.apply(n);
        },
        result -> {
          switch (result) {
            case Result.Failed<Outcome.Value> f when isOutdated -> answer(f);
            case Result.Failed<Outcome.Value> f when f.errno() == Errno.EXDEV ->
                planner.plan(task, this::planned);
            // The result may be an unstored no-op, and must also hold for the retries that came
            // since.
            case Result.Ok<Outcome.Value> ok when !remembered && isAskedAgain() -> begin();
            case Result.Ok<Outcome.Value> ok -> answer(ok);
            case Result.Failed<Outcome.Value> f -> ended(f);
          }
        });
  }

  private List<Sighting> sightings() {
    return attempt.map(Attempt::sightings).orElse(List.of());
  }

  private Result<Outcome.Value> apply(NamespaceChange n) {
    isOutdated = !n.areAsSeen(sightings());
    return isOutdated ? Sighting.outdated() : task.apply(n);
  }

  private void planned(Result<Plan> planned) {
    switch (planned) {
      case Result.Failed<Plan> f -> ended(f.as());
      case Result.Ok<Plan>(Plan plan) when !plan.fits(sightings()) -> answer(Sighting.outdated());
      case Result.Ok<Plan>(Plan plan) -> tryOut(plan);
    }
  }

  private void tryOut(Plan plan) {
    TransactionId id = new TransactionId(since, local.partition(), local.random());
    long time = FIRST_TRIAL.toMillis() << Math.min(trials++, MAX_DOUBLED);
    Trial trial =
        new Trial(
            local,
            peers,
            id,
            attempt.map(Attempt::operation),
            author().holder(),
            plan,
            this::isWanted,
            local.millis() + time,
            new Trial.End() {
              @Override
              public void decided(Outcome.Value value, Decision decision) {
                if (plan.isSeenAtOnce()) {
                  answer(Result.ok(value));
                }
                coordinator.decided(
                    id, decision, author().holder(), () -> answer(Result.ok(value)));
              }

              @Override
              public void remember(NamespaceChange n, Result<Outcome.Value> finding) {
                remembered = isAskedAgain();
                if (remembered) {
                  n.once(attempt.orElseThrow(), Replay.VALUE, same -> finding);
                }
              }

              @Override
              public boolean found(Result<Outcome.Value> finding) {
                boolean ends = remembered || !isAskedAgain();
                if (ends) {
                  coordinator.dropped(id);
                  answer(finding);
                }
                return ends;
              }

              @Override
              public void doubted() {
                coordinator.dropped(id);
                tryOut(plan.allPromised());
              }

              @Override
              public void dropped(Result.Failed<Outcome.Value> why) {
                coordinator.dropped(id);
                if (why.errno() == Errno.ETIMEDOUT || why.errno() == Errno.ENOSPC) {
                  elsewhere(why);
                } else {
                  ended(why);
                }
              }
            });
    coordinator.undecided(id, trial);
    trial.begin();
  }

  /** Retries a failed mkdir in its parent's partition, since any placement is valid. */
  private void elsewhere(Result.Failed<Outcome.Value> why) {
    if (task instanceof Task.MakeDirectory make && !make.withParent()) {
      task = make.besideParent();
      local.later(Duration.ZERO, this::begin);
    } else {
      ended(why);
    }
  }

  /** Retries after a transient error for as long as the client may be waiting. */
  private void ended(Result.Failed<Outcome.Value> why) {
    boolean again =
        switch (why.errno()) {
          case ESTALE, EBUSY, EAGAIN, ETIMEDOUT -> true;
          default -> false;
        };
    if (again) {
      again();
    } else {
      refused(why);
    }
  }

  private void again() {
    if (!isWanted()) {
      answer(
          Result.failed(
              Errno.EAGAIN, "partition " + local.partition() + " has not yet completed " + task));
    } else {
      long pause = 1L + Math.floorMod(local.random(), MAX_PAUSE_MILLIS);
      local.later(Duration.ofMillis(pause), this::begin);
    }
  }

  /**
   * Fails without a change. If the client has retried, the failure is stored first, so that an
   * attempt still in transit cannot succeed after the client has seen the failure.
   */
  private void refused(Result.Failed<Outcome.Value> result) {
    if (isAskedAgain()) {
      local.change(n -> n.once(attempt.orElseThrow(), Replay.VALUE, same -> result), this::answer);
    } else {
      answer(result);
    }
  }

  private void answer(Result<Outcome.Value> result) {
    coordinator.ended(this, attempt.map(Attempt::operation));
    answers.forEach(a -> a.accept(result));
    answers.clear();
  }
}
