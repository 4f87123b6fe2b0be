package io.troupe.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options, the directory and the exit status of a benchmark that reports {@link TargetResults}.
 */
public final class TargetRunOptions {
  /** The measurements of a benchmark. */
  public interface Measurement {
    void run(Path root, TargetResults results) throws IOException, InterruptedException;
  }

  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(names = "--keep", description = "keep the nodes' data and logs even on success")
  private boolean keep;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "also write the results to this file")
  private @Nullable Path json;

  public boolean keepsData() {
    return keep;
  }

  /** Measures in a new directory, which is kept after a failure, and returns the exit status. */
  public int run(String benchmark, Measurement measurement)
      throws IOException, InterruptedException {
    Path root = directory.scratch().root().toRealPath();
    TargetResults results = new TargetResults(benchmark);
    int status = 0;
    try {
      measurement.run(root, results);
    } catch (DataMismatchException | IOException | IllegalStateException e) {
      System.out.println("WRONG: " + e.getMessage());
      status = 1;
    } finally {
      if (json != null) {
        Files.writeString(json, results.json());
      }
    }
    if (keep || status != 0) {
      System.out.println("data and logs of the nodes are in " + root);
    } else {
      BenchTempDirectory.delete(root);
    }
    return status;
  }
}
