package io.troupe.bench.metadatareplication;

import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code bench replicas}: measures the cost of quorum commits. */
@Command(
    name = "replicas",
    description =
        "Compares mkdir and rename between volumes with three metadata replicas and with one."
            + " The nodes run in this process and connect over loopback.",
    mixinStandardHelpOptions = true)
public final class MetadataReplicationBench implements Callable<Integer> {
  private static final int[] THREADS = {1, 8};

  @Mixin private BenchRunOptions options = new BenchRunOptions();
  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Override
  public Integer call() throws Exception {
    System.setProperty("troupe.log.level", System.getProperty("troupe.log.level", "WARN"));
    Duration limit = options.limit(3);
    try (BenchTempDirectory scratch = directory.scratch();
        InProcessBenchCluster inProcessBenchCluster = InProcessBenchCluster.start(scratch)) {
      MkdirRenameWorkload unreplicated =
          new MkdirRenameWorkload(inProcessBenchCluster.volume("alone", 1), limit);
      MkdirRenameWorkload replicated =
          new MkdirRenameWorkload(inProcessBenchCluster.volume("replicated", 3), limit);
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("replicas", "1 MRC", "3 MRCs");
      for (int threads : THREADS) {
        comparison.add(
            threads + (threads == 1 ? " thread" : " threads"),
            () -> unreplicated.run(threads),
            () -> replicated.run(threads));
      }
      options.run(comparison, true);
    }
    return 0;
  }
}
