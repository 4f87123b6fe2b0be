package io.troupe.backup.destination;

import io.troupe.actors.time.Backoff;
import io.troupe.actors.time.Deadline;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import software.amazon.awssdk.core.exception.SdkException;

/**
 * Repeats S3 requests for minutes. The SDK's own retries end within seconds, and cover neither cut
 * downloads nor stalled uploads. Thread-safe.
 */
final class S3RequestRetrier {
  private static final Backoff BACKOFF = Backoff.ofMillis(100, 10_000);

  private final S3RetryPolicy policy;
  private final S3FailureClassifier failures;
  private final AtomicBoolean isTroubleReported = new AtomicBoolean();
  private volatile boolean hasSucceeded;

  /** The clean-up after a failed request must not wait for the same outage again. */
  private volatile boolean hasGivenUp;

  S3RequestRetrier(S3RetryPolicy policy, S3FailureClassifier failures) {
    this.policy = policy;
    this.failures = failures;
  }

  /** Runs an idempotent request until it succeeds, fails for good, or the time is up. */
  <T> T run(Supplier<T> attempt) {
    return run(attempt, _ -> false);
  }

  /** Like {@link #run(Supplier)}, with further failures that the caller knows to be lasting. */
  <T> T run(Supplier<T> attempt, Predicate<RuntimeException> isLasting) {
    Deadline deadline = Deadline.after(policy.limit(), policy.nanoClock());
    for (int failed = 0; ; failed++) {
      try {
        T result = attempt.get();
        hasSucceeded = true;
        hasGivenUp = false;
        if (failed > 1) {
          isTroubleReported.set(false);
        }
        return result;
      } catch (SdkException | UncheckedIOException e) {
        if (isLasting.test(e) || !S3FailureClassifier.isTransient(e, hasSucceeded)) {
          throw failures.failure(e);
        }
        if (hasGivenUp || deadline.hasExpired()) {
          hasGivenUp = true;
          throw failures.failure(e);
        }
        if (failed == 1 && isTroubleReported.compareAndSet(false, true)) {
          policy
              .notices()
              .accept(failures.cause(e) + "; retrying for up to " + words(policy.limit()));
        }
        policy.pause().accept(BACKOFF.delayAfter(failed));
      }
    }
  }

  private static String words(Duration time) {
    return time.toMinutes() > 0 ? time.toMinutes() + " min" : time.toSeconds() + " s";
  }
}
