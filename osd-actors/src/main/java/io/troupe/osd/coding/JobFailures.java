package io.troupe.osd.coding;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The failed jobs of a coder, with an exponential backoff for each. Has no clock, and is not
 * thread-safe.
 */
final class JobFailures {
  /** The delay after a segment's first failure. It doubles with each further one. */
  private static final long FIRST_RETRY_MILLIS = 1000;

  private static final long MAX_RETRY_MILLIS = Duration.ofMinutes(10).toMillis();

  /** A failure is reported as blocking once it has happened this often in a row. */
  private static final int FAILURES_UNTIL_BLOCKED = 3;

  /**
   * Coding and rebuilding are postponed separately: a stripe that cannot be rebuilt may still be
   * coded again.
   */
  record Task(int segment, boolean isRebuild) {
    static Task of(StripeJob job) {
      return new Task(job.segment(), job instanceof RebuildJob);
    }
  }

  private record Failure(int count, long retryAtMillis, String cause) {}

  private final Map<Task, Failure> failures = new LinkedHashMap<>();

  /** Records a failure, and returns whether the task has just become blocked. */
  boolean add(Task task, String cause, long nowMillis) {
    int count = 1 + Optional.ofNullable(failures.get(task)).map(Failure::count).orElse(0);
    long delay =
        Math.min(MAX_RETRY_MILLIS, FIRST_RETRY_MILLIS << Math.min(count - 1, Integer.SIZE));
    failures.put(task, new Failure(count, nowMillis + delay, cause));
    return count == FAILURES_UNTIL_BLOCKED;
  }

  boolean isPostponed(Task task, long nowMillis) {
    Failure failure = failures.get(task);
    return failure != null && nowMillis < failure.retryAtMillis();
  }

  void removeIf(Predicate<Task> isObsolete) {
    failures.keySet().removeIf(isObsolete);
  }

  /** Returns why a task keeps failing, if any does. */
  Optional<String> blockingCause() {
    return failures.values().stream()
        .filter(failure -> failure.count() >= FAILURES_UNTIL_BLOCKED)
        .map(Failure::cause)
        .findFirst();
  }
}
