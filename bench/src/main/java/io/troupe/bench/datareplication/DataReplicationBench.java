package io.troupe.bench.datareplication;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench copies}: measures the cost of data replication. */
@Command(
    name = "copies",
    description =
        "Measures three data replicas on local OSD processes: writes against one replica, recovery"
            + " of a lost OSD against the disk's speed, and OSD memory use. Needs root, iproute2 and"
            + " /dev/fuse.",
    mixinStandardHelpOptions = true)
public final class DataReplicationBench implements Callable<Integer> {
  /** The available measurements. */
  enum Scenario {
    REBUILD,
    WRITES,
    MEMORY
  }

  @Mixin private BenchRunOptions options = new BenchRunOptions();
  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--work",
      split = ",",
      description = "workloads to run: ${COMPLETION-CANDIDATES} (default: all)")
  private List<Scenario> works = List.of(Scenario.values());

  @Option(names = "--mib", description = "MiB of data for REBUILD (default: ${DEFAULT-VALUE})")
  private int mib = 4096;

  @Option(names = "--files", description = "number of files for MEMORY (default: ${DEFAULT-VALUE})")
  private int files = 80_000;

  @Option(names = "--closed", description = "secure the cluster with keys and TLS")
  private boolean closed;

  @Override
  public Integer call() throws Exception {
    BenchTempDirectory scratch = directory.scratch();
    try (BenchCluster cluster =
        BenchCluster.start(BenchCluster.Layout.FOR_SPEED, closed, scratch.root().toRealPath())) {
      Path three = volume(cluster, "three", 3);
      // Runs first because it relies on segment sizes, which do not shrink when files are deleted.
      if (works.contains(Scenario.REBUILD)) {
        new OsdRecoveryWorkload(cluster, three, scratch.root()).run(mib, options.limit(10));
      }
      if (works.contains(Scenario.WRITES)) {
        writes(volume(cluster, "one", 1), three);
      }
      if (works.contains(Scenario.MEMORY)) {
        new OsdMemoryUsageWorkload(cluster, three).run(files);
      }
      System.out.println("copies: " + cluster.scrubUntilConsistent("three"));
    } catch (DataMismatchException | IOException | IllegalStateException e) {
      System.out.println("WRONG: " + e.getMessage());
      System.out.println("data and logs of the nodes are in " + scratch.root());
      return 1;
    }
    scratch.close();
    return 0;
  }

  private static Path volume(BenchCluster cluster, String name, int replicas)
      throws IOException, InterruptedException {
    cluster.run("mkvol", name, "--replicas", Integer.toString(replicas));
    return cluster.mountByClient(name);
  }

  private void writes(Path one, Path three) throws Exception {
    Duration limit = options.limit(5);
    InterleavedBenchmarkRunner comparison =
        new InterleavedBenchmarkRunner("copies", "1 copy", "3 copies");
    comparison.add(
        "4 KiB write and fsync",
        () -> SequentialWriteWorkload.small(one, limit),
        () -> SequentialWriteWorkload.small(three, limit));
    comparison.add(
        "sequential write",
        () -> SequentialWriteWorkload.large(one),
        () -> SequentialWriteWorkload.large(three));
    options.run(comparison, true);
  }
}
