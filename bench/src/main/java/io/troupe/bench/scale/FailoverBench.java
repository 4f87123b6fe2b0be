package io.troupe.bench.scale;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.bench.report.BenchDirectoryOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench scale failover}, which stands apart because it needs root and takes minutes. */
@Command(
    name = "failover",
    description =
        "Compares the failover and restart of a large replica set with those of an empty one, on real processes. Needs root, iproute2 and /dev/fuse.",
    mixinStandardHelpOptions = true)
public final class FailoverBench implements Callable<Integer> {
  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--gib",
      paramLabel = "N",
      description = "the size of the large set (default: ${DEFAULT-VALUE})")
  private int gib = 1024;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "also write the results to this file")
  private @Nullable Path json;

  /** Passed by {@code bench floors}. One run yields all figures. */
  @Option(names = "--only", hidden = true)
  List<String> ignored = new ArrayList<>();

  @Override
  public Integer call() throws Exception {
    if (gib < 1) {
      System.err.println("--gib must be at least 1, not " + gib);
      return 2;
    }
    Map<String, Double> figures = FailoverScenario.measure(directory.scratch(), gib);
    figures.forEach((name, value) -> System.out.printf("  %-42s %8.3f%n", name, value));
    if (json != null) {
      Files.writeString(
          json,
          ConfigValueFactory.fromAnyRef(Map.of("benchmark", "scale failover", "ratios", figures))
              .render(ConfigRenderOptions.concise().setFormatted(true)));
    }
    return 0;
  }
}
