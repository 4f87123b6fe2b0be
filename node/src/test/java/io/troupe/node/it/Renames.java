package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.Eventually;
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
final class Renames {
  private final Path mount;
  private final Duration limit;
  private final Supplier<String> outputs;
  private final Set<String> there = new TreeSet<>();
  private final AtomicInteger done = new AtomicInteger();
  private final Pace pace = new Pace();
  private volatile boolean ends;
  private long longestNanos;
  private final CompletableFuture<Void> end;

  /**
   * Starts the workload.
   *
   * @param limit the timeout of each wait
   * @param outputs supplies the nodes' logs for failure messages
   */
  Renames(Path mount, Duration limit, Supplier<String> outputs) {
    this.mount = mount;
    this.limit = limit;
    this.outputs = outputs;
    // Use a dedicated thread: the common pool may have only one, which tasks that wait for
    // processes need.
    this.end =
        CompletableFuture.runAsync(
            this::work, task -> Thread.ofPlatform().daemon().name("renames").start(task));
  }

  private void work() {
    try {
      for (int i = 0; !ends; i++) {
        long begun = System.nanoTime();
        Files.createDirectory(mount.resolve("made" + i));
        Files.move(mount.resolve("made" + i), mount.resolve("kept" + i));
        there.add("kept" + i);
        if (i % 3 == 2) {
          Files.delete(mount.resolve("kept" + (i - 1)));
          there.remove("kept" + (i - 1));
        }
        longestNanos = Math.max(longestNanos, System.nanoTime() - begun);
        done.incrementAndGet();
        pace.step();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void await(int more) {
    int target = done.get() + more;
    try {
      pace.atFullSpeed(
          () ->
              Eventually.holds(
                  more + " rounds",
                  limit,
                  () -> done.get() >= target || end.isCompletedExceptionally()));
    } catch (AssertionError e) {
      throw new AssertionError(outputs.get(), e);
    }
  }

  void stop() throws InterruptedException {
    ends = true;
    try {
      end.get(limit.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new AssertionError("after " + done.get() + " rounds\n" + outputs.get(), e);
    }
  }

  /** Returns the duration of the slowest round. Call it after {@link #stop}. */
  Duration longestPause() {
    return Duration.ofNanos(longestNanos);
  }

  /** Asserts that no operation was lost or applied twice. Call it after {@link #stop}. */
  void check() {
    try (Stream<Path> entries = Files.list(mount)) {
      assertThat(entries.map(p -> p.getFileName().toString()).collect(Collectors.toSet()))
          .isEqualTo(there);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
