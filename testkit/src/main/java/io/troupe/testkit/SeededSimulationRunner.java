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
public final class SeededSimulationRunner {
  private static final int THREADS = 2;
  private static final int SHORT_SEARCH = 30;

  private record Failure(long seed, Throwable cause) {}

  /** One simulation run, which must be deterministic for its seed. */
  @FunctionalInterface
  public interface Run {
    void run(long seed) throws Exception;
  }

  private SeededSimulationRunner() {}

  /**
   * Runs the seeds 1 to {@code count}, or a sample of them, and stops at the first that fails.
   *
   * @return the number of seeds that were run
   * @throws AssertionError with the seed that failed, and its failure as the cause
   */
  public static long each(long count, Run run) {
    SimulationSeedRange seeds = selected(count);
    firstFailure(seeds.first(), seeds.last(), run)
        .ifPresent(
            f -> {
              throw new AssertionError(
                  "-Dseed=" + f.seed() + " repeats this: " + f.cause(), f.cause());
            });
    return seeds.size();
  }

  private static SimulationSeedRange selected(long count) {
    Long only = Long.getLong("seed");
    if (only != null) {
      return new SimulationSeedRange(only, only);
    }
    Long requested = Long.getLong("seeds");
    if (requested != null) {
      return new SimulationSeedRange(1, requested);
    }
    return TestSizeSelector.isFull()
        ? new SimulationSeedRange(1, count)
        : SimulationSeedRange.sample(count, GitCheckout.FINGERPRINT);
  }

  /**
   * Whether one of the seeds 1 to {@code count} fails. Tests use it to show that a disabled safety
   * rule is detected.
   */
  public static boolean anyFails(long count, Run run) {
    return anyFails(1, count, run);
  }

  /**
   * Searches from a seed that is known to fail. If a change of the simulator makes that seed pass,
   * the search continues, and a long search prints the seed to start at next time.
   */
  public static boolean anyFails(long first, long count, Run run) {
    Optional<Failure> failure = firstFailure(first, first + count - 1, run);
    if (failure.isPresent()
        && failure.get().cause() instanceof Error e
        && !(e instanceof AssertionError)) {
      throw e; // a JVM error does not count as a detection
    }
    failure
        .filter(f -> f.seed() > first + SHORT_SEARCH)
        .map(f -> "start at seed %d, not %d, to find %.100s".formatted(f.seed(), first, f.cause()))
        .ifPresent(System.out::println);
    return failure.isPresent();
  }

  private static Optional<Failure> firstFailure(long first, long last, Run run) {
    var next = new AtomicLong(first);
    Queue<Failure> failures = new ConcurrentLinkedQueue<>();
    Runnable work =
        () -> {
          for (long seed = next.getAndIncrement();
              seed <= last && failures.isEmpty();
              seed = next.getAndIncrement()) {
            try {
              run.run(seed);
            } catch (Exception | Error e) {
              failures.add(new Failure(seed, e));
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
