package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A background workload of mkdir, rename and rmdir in a mount. It fails if an operation is applied
 * twice or is lost.
 */
final class RenameWorkload {
  private final Path mount;
  private final Duration limit;
  private final Supplier<String> outputs;
  private final Set<String> expectedNames = new TreeSet<>();
  private final AtomicInteger done = new AtomicInteger();
  private final WorkloadThrottle workloadThrottle = new WorkloadThrottle();
  private volatile boolean stopRequested;
  private long longestNanos;
  private final CompletableFuture<Void> completion;

  /**
   * Starts the workload.
   *
   * @param limit the timeout of each wait
   * @param outputs supplies the nodes' logs for failure messages
   */
  RenameWorkload(Path mount, Duration limit, Supplier<String> outputs) {
    this.mount = mount;
    this.limit = limit;
    this.outputs = outputs;
    // Use a dedicated thread: the common pool may have only one, which tasks that wait for
    // processes need.
    this.completion =
        CompletableFuture.runAsync(
            this::work, task -> Thread.ofPlatform().daemon().name("renames").start(task));
  }

  private void work() {
    try {
      for (int i = 0; !stopRequested; i++) {
        long begun = System.nanoTime();
        Files.createDirectory(mount.resolve("made" + i));
        Files.move(mount.resolve("made" + i), mount.resolve("kept" + i));
        expectedNames.add("kept" + i);
        if (i % 3 == 2) {
          Files.delete(mount.resolve("kept" + (i - 1)));
          expectedNames.remove("kept" + (i - 1));
        }
        longestNanos = Math.max(longestNanos, System.nanoTime() - begun);
        done.incrementAndGet();
        workloadThrottle.step();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void await(int more) {
    int target = done.get() + more;
    try {
      workloadThrottle.atFullSpeed(
          () ->
              TestConditionPoller.holds(
                  more + " rounds",
                  limit,
                  () -> done.get() >= target || completion.isCompletedExceptionally()));
    } catch (AssertionError e) {
      throw new AssertionError(outputs.get(), e);
    }
  }

  void stop() throws InterruptedException {
    stopRequested = true;
    try {
      completion.get(limit.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new AssertionError("after " + done.get() + " rounds\n" + outputs.get(), e);
    }
  }

  /** Returns the duration of the slowest round. Call it after {@link #stop}. */
  Duration longestPause() {
    return Duration.ofNanos(longestNanos);
  }

  /** Asserts that no operation was lost or applied twice. Call it after {@link #stop}. */
  void verify() {
    try (Stream<Path> entries = Files.list(mount)) {
      assertThat(entries.map(p -> p.getFileName().toString()).collect(Collectors.toSet()))
          .isEqualTo(expectedNames);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
