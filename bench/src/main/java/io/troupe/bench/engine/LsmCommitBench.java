package io.troupe.bench.engine;

import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code bench commit}: measures the cost of a sync, and the engine's overhead on top of it. */
@Command(
    name = "commit",
    description =
        "Compares the LSM engine's synced commits with appends of the same bytes plus fdatasync.",
    mixinStandardHelpOptions = true)
public final class LsmCommitBench implements Callable<Integer> {
  private static final int THREADS = 8;
  private static final int WINDOW = 256;

  @Mixin private BenchRunOptions options = new BenchRunOptions();
  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Override
  public Integer call() throws Exception {
    Duration limit = options.limit(1);
    try (BenchTempDirectory scratch = directory.scratch();
        RawAppendBaseline raw = RawAppendBaseline.create(scratch.resolve("raw"));
        LsmCommitWorkload engine = LsmCommitWorkload.open(scratch.resolve("engine"))) {
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("commit", "append+fdatasync", "engine");
      for (int records : new int[] {1, 10, 100}) {
        comparison.add(
            "1 thread, " + records + (records == 1 ? " record" : " records"),
            () -> raw.oneAtATime(records, limit),
            () -> engine.oneAtATime(records, limit));
      }
      for (int records : new int[] {1, 10, 100}) {
        comparison.add(
            THREADS + " threads, " + records + (records == 1 ? " record" : " records"),
            () -> raw.threads(THREADS, records, limit),
            () -> engine.threads(THREADS, records, limit));
      }
      comparison.add(
          "1 thread, " + WINDOW + " in flight",
          () -> raw.groups(WINDOW, limit),
          () -> engine.window(WINDOW, limit));
      options.run(comparison, true);
      engine.verifyAll();
    }
    return 0;
  }
}
