package io.troupe.bench.metadata;

import io.troupe.actors.errors.Result;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Issues operations so that a fixed number is always in flight. */
final class ClosedLoopLoadGenerator {
  private static final long WAIT_SECONDS = 30;

  /**
   * The result of a run.
   *
   * @param count the number of operations, which are numbered from 0
   */
  record RunResult(int count, double perSecond) {}

  private ClosedLoopLoadGenerator() {}

  static RunResult run(
      int inFlight, int max, Duration limit, IntFunction<CompletionStage<? extends Result<?>>> next)
      throws Exception {
    Semaphore free = new Semaphore(inFlight);
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    long startNanos = System.nanoTime();
    long end = startNanos + limit.toNanos();
    int count = 0;
    while (failure.get() == null && count < max && (count == 0 || System.nanoTime() < end)) {
      acquire(free, 1);
      var unused =
          next.apply(count++)
              .whenComplete(
                  (result, e) -> {
                    recordFailure(result, e, failure);
                    free.release();
                  });
    }
    acquire(free, inFlight);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    Throwable e = failure.get();
    if (e != null) {
      throw new IllegalStateException("an operation failed", e);
    }
    return new RunResult(count, count / seconds);
  }

  private static void recordFailure(
      @Nullable Result<?> result,
      @Nullable Throwable e,
      AtomicReference<@Nullable Throwable> failure) {
    if (e != null) {
      failure.compareAndSet(null, e);
    } else if (result instanceof Result.Failed<?>(var errno, var detail)) {
      failure.compareAndSet(null, new IllegalStateException(errno + " " + detail));
    }
  }

  private static void acquire(Semaphore free, int n) throws Exception {
    if (!free.tryAcquire(n, WAIT_SECONDS, TimeUnit.SECONDS)) {
      throw new TimeoutException("no answer within " + WAIT_SECONDS + " s");
    }
  }
}
