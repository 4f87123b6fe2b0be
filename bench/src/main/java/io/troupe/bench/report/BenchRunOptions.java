package io.troupe.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The command-line options that the benchmarks share. */
public final class BenchRunOptions {
  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "number of rounds; medians are reported")
  private @Nullable Integer rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description =
          "time limit of one measurement; a round has several measurements per compared system")
  private @Nullable Double seconds;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "also write the results to this file")
  private @Nullable Path json;

  /** Returns the time limit of one pass. */
  public Duration limit(double defaultSeconds) {
    double s = seconds == null ? defaultSeconds : seconds;
    return Duration.ofNanos((long) (s * 1e9));
  }

  public int rounds(int defaultRounds) {
    return rounds == null ? defaultRounds : Math.max(1, rounds);
  }

  /** Shows a progress message if there is a terminal. */
  public static void showProgress(String what) {
    BenchProgressLine.show(what);
  }

  /** Clears the progress message. */
  public static void clearProgress() {
    BenchProgressLine.clear();
  }

  /** Writes the results to the {@code --json} file, if one was given. */
  public void write(String measurements) throws IOException {
    if (json != null) {
      Files.writeString(json, measurements);
    }
  }

  /** Runs a comparison and reports its results. */
  public void run(InterleavedBenchmarkRunner comparison, boolean warmUp) throws Exception {
    BenchmarkReport report = comparison.run(rounds(3), warmUp);
    System.out.print(report.table());
    write(report.json());
  }
}
