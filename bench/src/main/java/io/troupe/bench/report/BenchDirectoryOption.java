package io.troupe.bench.report;

import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The option that selects the disk on which a benchmark runs. */
public final class BenchDirectoryOption {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "a directory on the disk to measure; a temporary subdirectory is created in it (default: current directory)")
  private Path directory = Path.of(".");

  public BenchTempDirectory scratch() throws IOException {
    return BenchTempDirectory.in(directory);
  }
}
