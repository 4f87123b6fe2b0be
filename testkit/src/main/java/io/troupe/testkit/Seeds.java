package io.troupe.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs a simulation once for each of many seeds, on two threads. By default it runs a sample that
 * depends on the commit, and with {@code -Pfull} all seeds. {@code -Dseed=N} runs that seed alone,
 * and {@code -Dseeds=N} the seeds 1 to N. A failure says which seed repeats it.
 */
public final class Seeds {
  private static final int THREADS = 2;

  /** One run. Everything that it does has to follow from the seed. */
  @FunctionalInterface
  public interface Run {
    void run(long seed) throws Exception;
  }

  private Seeds() {}

  /**
   * Runs the seeds 1 to {@code count}, or a sample of them, and stops at the first that fails.
   *
   * @return the number of seeds that were run
   * @throws AssertionError with the seed that failed, and its failure as the cause
   */
  public static long each(long count, Run run) {
    SeedRange seeds = selected(count);
    firstFailure(seeds.first(), seeds.last(), run)
        .ifPresent(
            f -> {
              throw f;
            });
    return seeds.size();
  }

  private static SeedRange selected(long count) {
    Long only = Long.getLong("seed");
    if (only != null) {
      return new SeedRange(only, only);
    }
    Long requested = Long.getLong("seeds");
    if (requested != null) {
      return new SeedRange(1, requested);
    }
    return TestLength.isFull()
        ? new SeedRange(1, count)
        : SeedRange.sample(count, Checkout.FINGERPRINT);
  }

  /**
   * Whether one of the seeds 1 to {@code count} fails: for a rule that is left out on purpose, and
   * has to be missed.
   */
  public static boolean anyFails(long count, Run run) {
    return anyFails(1, count, run);
  }

  /**
   * The same, beginning with a seed that is known to have failed: that is quick, and where the
   * seeds have come to mean something else, the search goes on behind it.
   */
  public static boolean anyFails(long first, long count, Run run) {
    return firstFailure(first, first + count - 1, run).isPresent();
  }

  private static Optional<AssertionError> firstFailure(long first, long last, Run run) {
    var next = new AtomicLong(first);
    Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();
    Runnable work =
        () -> {
          for (long seed = next.getAndIncrement();
              seed <= last && failures.isEmpty();
              seed = next.getAndIncrement()) {
            try {
              run.run(seed);
            } catch (Exception | AssertionError e) {
              failures.add(new AssertionError("-Dseed=" + seed + " repeats this: " + e, e));
            }
          }
        };
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < THREADS; i++) {
      threads.add(Thread.ofPlatform().name("seeds-" + i).start(work));
    }
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
    return Optional.ofNullable(failures.peek());
  }
}
