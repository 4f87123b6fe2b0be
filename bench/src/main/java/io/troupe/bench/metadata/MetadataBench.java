package io.troupe.bench.metadata;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * {@code bench metadata}: measures the overhead that actors, namespace and journal add to a commit.
 */
@Command(
    name = "metadata",
    description =
        "Compares metadata operations, through the Java client of a node in this process, with commits of as many"
            + " records by the bare engine.",
    mixinStandardHelpOptions = true)
public final class MetadataBench implements Callable<Integer> {
  private static final int[] IN_FLIGHT = {1, 4, 64};

  @Mixin private BenchRunOptions options = new BenchRunOptions();
  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Override
  public Integer call() throws Exception {
    // Keep the node's lifecycle log lines out of the output.
    System.setProperty("troupe.log.level", System.getProperty("troupe.log.level", "WARN"));
    Duration limit = options.limit(0.4);
    try (BenchTempDirectory scratch = directory.scratch();
        RawLsmMetadataBaseline engine = RawLsmMetadataBaseline.open(scratch.resolve("engine"));
        NodeRuntime node = NodeRuntime.start(node(scratch))) {
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("metadata", "engine alone", "Volume");
      for (int inFlight : IN_FLIGHT) {
        VolumeMetadataWorkload in = VolumeMetadataWorkload.of(node.client(), inFlight, limit);
        String suffix = ", " + inFlight + " in flight";
        comparison.add("create" + suffix, () -> engine.commits(inFlight, limit), in::create);
        comparison.add("stat" + suffix, () -> engine.gets(limit), in::stat);
        comparison.add("rename" + suffix, () -> engine.commits(inFlight, limit), in::rename);
        comparison.add("unlink" + suffix, () -> engine.commits(inFlight, limit), in::unlink);
      }
      options.run(comparison, true);
    }
    return 0;
  }

  private static NodeOptions node(BenchTempDirectory scratch) {
    return new NodeOptions(
        EnumSet.allOf(Role.class),
        scratch.resolve("node"),
        List.of(),
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of("troupe.node.port", "0", "troupe.security", "none"),
            ConfigFactory.empty()),
        Optional.empty());
  }
}
