package io.troupe.bench.age;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Runs a scenario on a new {@link Lab}: prints its progress, limits the time of each step, reports
 * the result, and cleans up. The logs stay unless the scenario passes.
 */
final class LabRun {
  private static final Duration STEP_LIMIT = Duration.ofMinutes(10);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_CAUSE_CHARACTERS = 600;

  interface Scenario {
    void run(Lab lab) throws Exception;
  }

  @Mixin private final BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "also write the results to this file")
  private @Nullable Path json;

  private final long startNanos = System.nanoTime();
  private final Map<String, Object> results = new ConcurrentSkipListMap<>();
  private final CompletableFuture<Boolean> outcome = new CompletableFuture<>();
  private volatile String step = "start";
  private volatile String awaited = "";
  private volatile Deadline deadline = Deadline.after(STEP_LIMIT);

  Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  void begin(String name) {
    step = name;
    awaited = "";
    deadline = Deadline.after(STEP_LIMIT);
    print(name);
  }

  void note(String text) {
    print("  " + text);
  }

  /** Says what the step waits for, which becomes the cause if its time runs out. */
  void waitsFor(String what) {
    if (!what.equals(awaited)) {
      awaited = what;
      note("waiting: " + oneLine(what));
    }
  }

  private void print(String line) {
    Duration time = elapsed();
    System.out.printf("%3d:%02d %s%n", time.toMinutes(), time.toSecondsPart(), line);
  }

  /** Sets a field of the JSON file. */
  void report(String field, Object value) {
    results.put(field, value);
  }

  /** Starts a task whose failure ends the run at once, even if other tasks hang in a mount. */
  Future<?> fork(Callable<?> action) {
    FutureTask<?> task =
        new FutureTask<Object>(action::call) {
          @Override
          protected void setException(Throwable failure) {
            outcome.completeExceptionally(failure);
            super.setException(failure);
          }
        };
    Thread.ofPlatform().daemon().start(task);
    return task;
  }

  /** Returns the exit status. */
  int execute(String benchmark, Scenario scenario) throws IOException, InterruptedException {
    report("benchmark", benchmark);
    report("passed", false);
    Path root;
    try {
      writeJson();
      root = directory.scratch().root().toRealPath();
    } catch (IOException e) {
      System.err.println("bench " + benchmark + ": cannot write to --json or --dir: " + e);
      return 2;
    }
    CompletableFuture<Boolean> cleanedUp = new CompletableFuture<>();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {

                  // The same signal may have failed a command first.
                  outcome.obtrudeException(new IOException("interrupted by a signal"));
                  cleanedUp.join();
                }));
    try {
      Optional<Throwable> failure = supervise(root, scenario);
      report("passed", failure.isEmpty());
      report("seconds", elapsed().toSeconds());
      if (failure.isPresent()) {
        reportFailure(root, failure.get());
      } else {
        BenchTempDirectory.delete(root);
        print("passed");
      }
      writeJson();
      return failure.isPresent() ? 1 : 0;
    } finally {
      cleanedUp.complete(true);
    }
  }

  private Optional<Throwable> supervise(Path root, Scenario scenario) throws InterruptedException {
    try (BenchCluster cluster =
        BenchCluster.withoutNodes(BenchCluster.Layout.FOR_AGING, true, root)) {
      note("logs: " + root);
      cluster.usePrivateSharedMemory();
      var unused =
          fork(
              () -> {
                scenario.run(new Lab(cluster, this));
                return outcome.complete(true);
              });
      while (!outcome.isDone()) {
        DataMismatchException.throwUnless(
            !deadline.hasExpired(),
            "not finished after " + STEP_LIMIT.toMinutes() + " minutes. " + awaited);
        Thread.sleep(POLL_INTERVAL);
      }
      return outcome.isCompletedExceptionally()
          ? Optional.of(outcome.exceptionNow())
          : Optional.empty();
    } catch (IOException | IllegalStateException | DataMismatchException e) {
      return Optional.of(e);
    }
  }

  private void reportFailure(Path root, Throwable failure) throws IOException {
    // The message of a FileSystemException can be a bare path.
    boolean needsType = failure.getMessage() == null || failure instanceof FileSystemException;
    String cause = oneLine(step + ": " + (needsType ? failure : failure.getMessage()));
    report("cause", cause);
    report("logs", root.toString());
    System.err.println("FAILED: " + cause + " (logs: " + root + ")");
    try (var out = new PrintWriter(Files.newBufferedWriter(root.resolve("failure.log")))) {
      failure.printStackTrace(out);
    }
  }

  private static String oneLine(String text) {
    String line = text.strip().replaceAll("\\s+", " ");
    int half = MAX_CAUSE_CHARACTERS / 2;
    return line.length() <= MAX_CAUSE_CHARACTERS
        ? line
        : line.substring(0, half) + " ... " + line.substring(line.length() - half);
  }

  private void writeJson() throws IOException {
    if (json != null) {
      Files.writeString(
          json,
          ConfigValueFactory.fromAnyRef(results)
              .render(ConfigRenderOptions.concise().setFormatted(true)));
    }
  }
}
