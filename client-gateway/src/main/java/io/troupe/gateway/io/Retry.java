package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * How long and how often what may succeed later is tried again: at intervals that double, as long
 * as the limits allow. Time in which this process is suspended does not count.
 *
 * @param limit for somebody who is not there
 * @param longest in all, for somebody who is there and does not get on: behind a slow disk, say,
 *     where a program expects to wait and no error
 * @param isHard it is never given up; the limit is that of each attempt
 */
public record Retry(Timer timer, Duration limit, Duration longest, boolean isHard) {
  /** About the time in which an OSD carries a few requests out. */
  private static final Duration FIRST = Duration.ofMillis(2);

  private static final Duration LONGEST = Duration.ofMillis(250);

  /** One that is given up. */
  public Retry(Timer timer, Duration limit, Duration longest) {
    this(timer, limit, longest, false);
  }

  /** Whoever is there counts as if he was not. */
  public Retry(Timer timer, Duration limit) {
    this(timer, limit, limit);
  }

  private static final Set<Errno> AWAY_OR_BUSY =
      EnumSet.of(Errno.EBUSY, Errno.EREMCHG, Errno.ETIMEDOUT);

  /** One request, from its first attempt on. */
  public final class Tries {
    private final long begun = timer.awakeNanos();
    private final BooleanSupplier isThere;
    private Duration next = FIRST;

    /** When whoever is asked was there the last time. */
    private volatile long seen = begun;

    private Tries(BooleanSupplier isThere) {
      this.isThere = isThere;
    }

    /** How long they may still go on; not negative. */
    Duration left() {
      if (isHard) {
        return limit;
      }
      long now = timer.awakeNanos();
      long left = Math.min(limit.toNanos() - (now - seen), longest.toNanos() - (now - begun));
      return Duration.ofNanos(Math.max(0, left));
    }

    /** Looks whether whoever is asked is there. */
    void look() {
      if (isThere.getAsBoolean()) {
        answered();
      }
    }

    /** Whoever is asked has just said something. */
    public void answered() {
      seen = timer.awakeNanos();
    }

    /**
     * Runs the action later, the last time when the limit is reached: what was sent before may be
     * carried out until then, and whoever asked is not to be told earlier that it failed.
     *
     * @return false: it was too late, and it is not run
     */
    boolean againUntilTheEnd(Runnable action) {
      look();
      Duration left = left();
      if (left.isZero()) {
        return false;
      }
      later(next.compareTo(left) < 0 ? next : left, action);
      return true;
    }

    /** Runs the action later, unless it is too late; then it is not run, and false returned. */
    public boolean again(Runnable action) {
      look();
      if (next.compareTo(left()) > 0) {
        return false;
      }
      later(next, action);
      return true;
    }

    private void later(Duration delay, Runnable action) {
      next = next.compareTo(LONGEST.dividedBy(2)) > 0 ? LONGEST : next.multipliedBy(2);
      timer.after(delay, action);
    }
  }

  public Tries begin() {
    return begin(() -> false);
  }

  Tries begin(BooleanSupplier isThere) {
    return new Tries(isThere);
  }

  /**
   * Repeats an attempt while it fails with EBUSY, since who is asked has refused it unread and has
   * room in a moment, with EREMCHG, since another one is to be asked, or with ETIMEDOUT, since
   * nobody answered and somebody may be back soon. EIO where that takes too long, since no caller
   * of a file system expects those there.
   *
   * @param isThere whether whoever is asked was heard of just now
   * @param attempt is told how much time there is left for it
   */
  <T> CompletionStage<Result<T>> whileAwayOrBusy(
      BooleanSupplier isThere, Function<Duration, CompletionStage<Result<T>>> attempt) {
    Tries tries = begin(isThere);
    CompletableFuture<Result<T>> done = new CompletableFuture<>();
    attempt(AWAY_OR_BUSY, () -> attempt.apply(tries.left()), tries::againUntilTheEnd, done);
    return done;
  }

  /**
   * The same for what may take long, while a question or its answer may be lost: it is asked again
   * at intervals, and whichever is answered first counts. Who would give up the earlier ones may
   * never hear of somebody who needs longer than an interval each time.
   *
   * @param interval until the next question, by how long ago the first one was asked
   * @param isThere whether whoever is asked was heard of just now
   */
  public <T> CompletionStage<Result<T>> untilOneIsAnswered(
      UnaryOperator<Duration> interval,
      BooleanSupplier isThere,
      Function<Duration, CompletionStage<Result<T>>> attempt) {
    CompletableFuture<Result<T>> done = new CompletableFuture<>();
    ask(interval, attempt, begin(isThere), done);
    return done;
  }

  private <T> void ask(
      UnaryOperator<Duration> interval,
      Function<Duration, CompletionStage<Result<T>>> attempt,
      Tries tries,
      CompletableFuture<Result<T>> done) {
    AtomicBoolean followed = new AtomicBoolean();
    Runnable next =
        () -> {
          if (!done.isDone() && followed.compareAndSet(false, true)) {
            tries.look();
            ask(interval, attempt, tries, done);
          }
        };
    attempt(AWAY_OR_BUSY, () -> attempt.apply(tries.left()), again -> tries.again(next), done);
    timer.after(interval.apply(Duration.ofNanos(timer.awakeNanos() - tries.begun)), next);
  }

  /** Repeats an attempt while it fails with EAGAIN; EIO where that does not end in time. */
  public <T> CompletionStage<Result<T>> whileUnanswered(
      Supplier<CompletionStage<Result<T>>> attempt) {
    return whileUnanswered(() -> false, attempt);
  }

  /**
   * The same.
   *
   * @param isThere whether those were heard of just now for whom the one who is asked waits
   */
  public <T> CompletionStage<Result<T>> whileUnanswered(
      BooleanSupplier isThere, Supplier<CompletionStage<Result<T>>> attempt) {
    CompletableFuture<Result<T>> done = new CompletableFuture<>();
    attempt(EnumSet.of(Errno.EAGAIN), attempt, begin(isThere)::again, done);
    return done;
  }

  private static <T> void attempt(
      Set<Errno> failsWith,
      Supplier<CompletionStage<Result<T>>> attempt,
      Predicate<Runnable> again,
      CompletableFuture<Result<T>> done) {
    CompletionStage<Result<T>> answer;
    try {
      answer = attempt.get();
    } catch (RuntimeException e) {
      // On a timer's thread nobody else would tell the caller.
      done.completeExceptionally(e);
      return;
    }
    answer.whenComplete(
        (result, failure) -> {
          if (failure != null) {
            done.completeExceptionally(failure);
          } else if (!(result instanceof Result.Failed<T>(Errno errno, String detail))
              || !failsWith.contains(errno)) {
            done.complete(result);
          } else {
            boolean goesOn;
            try {
              goesOn = again.test(() -> attempt(failsWith, attempt, again, done));
            } catch (RuntimeException e) {
              // There is no timer any more: the client was closed meanwhile.
              goesOn = false;
            }
            if (!goesOn) {
              done.complete(Result.failed(Errno.EIO, detail));
            }
          }
        });
  }
}
