package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.time.Backoff;
import io.troupe.gateway.actor.GatewayMailbox;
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
 * Retries transient failures with exponential backoff, within time limits. Time in which this
 * process is suspended does not count.
 *
 * @param limit the timeout for an unreachable peer
 * @param longest the total timeout for a peer that is alive but makes no progress, for example on a
 *     slow disk, where a program expects a delay rather than an error
 * @param isHard whether to retry forever; {@code limit} then applies to each attempt
 */
public record RetryExecutor(Timer timer, Duration limit, Duration longest, boolean isHard) {
  /** The first delay is about the time in which an OSD carries a few requests out. */
  private static final Backoff BACKOFF = Backoff.ofMillis(2, 250);

  /** Creates a policy with the same timeout for live and unreachable peers. */
  public RetryExecutor(Timer timer, Duration limit) {
    this(timer, limit, limit, false);
  }

  private static final Set<Errno> TRANSIENT_ERRORS =
      EnumSet.of(Errno.EBUSY, Errno.EREMCHG, Errno.ETIMEDOUT);

  /** The retry state of one request. */
  public final class Tries {
    private final long begun = timer.awakeNanos();
    private final BooleanSupplier isAlive;
    private Backoff backoff = BACKOFF;

    /** When the peer was last known to be alive. */
    private volatile long lastAliveNanos = begun;

    private Tries(BooleanSupplier isAlive) {
      this.isAlive = isAlive;
    }

    /** Returns the time left for attempts, which is never negative. */
    Duration remaining() {
      if (isHard) {
        return limit;
      }
      long now = timer.awakeNanos();
      long remaining =
          Math.min(limit.toNanos() - (now - lastAliveNanos), longest.toNanos() - (now - begun));
      return Duration.ofNanos(Math.max(0, remaining));
    }

    /** Restarts the unreachability timeout if the peer is alive. */
    void checkAlive() {
      if (isAlive.getAsBoolean()) {
        answered();
      }
    }

    /** Records that the peer has just replied. */
    public void answered() {
      lastAliveNanos = timer.awakeNanos();
    }

    /**
     * Schedules a retry, the last one at the deadline. An earlier attempt may be executed until
     * then, so the caller must not see a failure sooner.
     *
     * @return false if the deadline has passed
     */
    boolean retryUntilDeadline(Runnable action) {
      checkAlive();
      Duration remaining = remaining();
      if (remaining.isZero()) {
        return false;
      }
      schedule(backoff.delay().compareTo(remaining) < 0 ? backoff.delay() : remaining, action);
      return true;
    }

    /** Schedules a retry; returns false instead if it would come after the deadline. */
    public boolean again(Runnable action) {
      checkAlive();
      if (backoff.delay().compareTo(remaining()) > 0) {
        return false;
      }
      schedule(backoff.delay(), action);
      return true;
    }

    private void schedule(Duration delay, Runnable action) {
      backoff = backoff.next();
      timer.after(delay, action);
    }
  }

  /** Returns the same policy with retries that run in a gateway actor. */
  public RetryExecutor in(GatewayMailbox mailbox) {
    return new RetryExecutor(new GatewayActorTimer(timer, mailbox), limit, longest, isHard);
  }

  public Tries begin() {
    return begin(() -> false);
  }

  Tries begin(BooleanSupplier isAlive) {
    return new Tries(isAlive);
  }

  /**
   * Retries while an attempt fails with EBUSY (the peer refused it unread), EREMCHG (another member
   * serves) or ETIMEDOUT (no reply). Returns EIO after the timeout, because file system callers do
   * not expect those errors.
   *
   * @param isAlive whether the peer has responded recently
   * @param attempt receives the remaining time
   */
  <T> CompletionStage<Result<T>> whileUnavailable(
      BooleanSupplier isAlive, Function<Duration, CompletionStage<Result<T>>> attempt) {
    Tries tries = begin(isAlive);
    CompletableFuture<Result<T>> done = new CompletableFuture<>();
    attempt(
        TRANSIENT_ERRORS, () -> attempt.apply(tries.remaining()), tries::retryUntilDeadline, done);
    return done;
  }

  /**
   * Like {@link #whileUnavailable}, for a slow request that may be lost. It is resent at intervals,
   * and the first reply counts. Earlier attempts stay open, because the peer may always need longer
   * than an interval.
   *
   * @param interval maps the time since the first attempt to the delay until the next
   * @param isAlive whether the peer has responded recently
   */
  public <T> CompletionStage<Result<T>> untilOneIsAnswered(
      UnaryOperator<Duration> interval,
      BooleanSupplier isAlive,
      Function<Duration, CompletionStage<Result<T>>> attempt) {
    CompletableFuture<Result<T>> done = new CompletableFuture<>();
    ask(interval, attempt, begin(isAlive), done);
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
            tries.checkAlive();
            ask(interval, attempt, tries, done);
          }
        };
    attempt(
        TRANSIENT_ERRORS,
        () -> attempt.apply(tries.remaining()),
        scheduleRetry -> tries.again(next),
        done);
    timer.after(interval.apply(Duration.ofNanos(timer.awakeNanos() - tries.begun)), next);
  }

  /** Retries while an attempt fails with EAGAIN; returns EIO after the timeout. */
  public <T> CompletionStage<Result<T>> whileUnanswered(
      Supplier<CompletionStage<Result<T>>> attempt) {
    return whileUnanswered(() -> false, attempt);
  }

  /**
   * Retries on EAGAIN, with the longer timeout while the peer waits for live servers.
   *
   * @param isAlive whether the servers for which the peer waits have responded recently
   */
  public <T> CompletionStage<Result<T>> whileUnanswered(
      BooleanSupplier isAlive, Supplier<CompletionStage<Result<T>>> attempt) {
    CompletableFuture<Result<T>> done = new CompletableFuture<>();
    attempt(EnumSet.of(Errno.EAGAIN), attempt, begin(isAlive)::again, done);
    return done;
  }

  private static <T> void attempt(
      Set<Errno> retryable,
      Supplier<CompletionStage<Result<T>>> attempt,
      Predicate<Runnable> scheduleRetry,
      CompletableFuture<Result<T>> done) {
    CompletionStage<Result<T>> answer;
    try {
      answer = attempt.get();
    } catch (RuntimeException e) {
      // On a timer's thread, the exception would not reach the caller.
      done.completeExceptionally(e);
      return;
    }
    answer.whenComplete(
        (result, failure) -> {
          if (failure != null) {
            done.completeExceptionally(failure);
          } else if (!(result instanceof Result.Failed<T>(Errno errno, String detail))
              || !retryable.contains(errno)) {
            done.complete(result);
          } else {
            boolean isScheduled;
            try {
              isScheduled =
                  scheduleRetry.test(() -> attempt(retryable, attempt, scheduleRetry, done));
            } catch (RuntimeException e) {
              // There is no timer any more: the client was closed meanwhile.
              isScheduled = false;
            }
            if (!isScheduled) {
              done.complete(Result.failed(Errno.EIO, detail));
            }
          }
        });
  }
}
