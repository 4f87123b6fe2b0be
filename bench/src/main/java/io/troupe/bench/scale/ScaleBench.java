package io.troupe.bench.scale;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.bench.stream.ConnectionMemoryScenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench scale}. Each scenario returns named figures, which {@code floors.tsv} can bound. */
@Command(
    name = "scale",
    subcommands = FailoverBench.class,
    description =
        "Runs the real planner and file placement on simulated disks and a simulated clock.",
    mixinStandardHelpOptions = true)
public final class ScaleBench implements Callable<Integer> {
  @Option(
      names = "--labs",
      paramLabel = "N",
      description = "the number of random home labs (default: ${DEFAULT-VALUE})")
  private int labs = 200;

  @Option(names = "--small", description = "leave out the clusters of 360 to 10,000 OSDs")
  private boolean isSmall;

  @Option(
      names = "--largest-file",
      description = "instead, fill three real OSDs with one file; needs root and 2.4 GiB of memory")
  private boolean isLargestFile;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "also write the results to this file")
  private @Nullable Path json;

  /** Passed by {@code bench floors}. The scenarios need no disk, and all of them always run. */
  @Option(
      names = {"--dir", "--only"},
      hidden = true)
  List<String> ignored = new ArrayList<>();

  @Override
  public Integer call() throws Exception {
    if (labs < 1) {
      System.err.println("--labs must be at least 1, not " + labs);
      return 2;
    }
    return isLargestFile
        ? report(print("one file on three OSDs", LargestFileScenario.measure()))
        : simulate();
  }

  private int simulate() throws Exception {
    Map<String, Double> figures = new LinkedHashMap<>();
    figures.putAll(print(labs + " home labs", HomeLabScenario.measure(labs)));
    figures.putAll(print("metadata on a disk with 20 ms delay", ColdStatScenario.measure()));
    if (!isSmall) {
      figures.putAll(print("servers with 12 disks of 20 TB", LargeClusterScenario.measure()));
      figures.putAll(print("a new server, and unreplicated files", FileBalanceScenario.measure()));
    }
    figures.putAll(print("the replies of a DIR with many sets", ManySetsScenario.measure()));
    if (!isSmall) {
      Map<String, Double> connections = ConnectionMemoryScenario.measure();
      System.out.println("shared memory of real connections");
      connections.forEach((name, value) -> System.out.printf("  %-42s %8.3f%n", name, value));
      figures.putAll(connections);
    }
    return report(figures);
  }

  private int report(Map<String, Double> figures) throws IOException {
    if (json != null) {
      Files.writeString(
          json,
          ConfigValueFactory.fromAnyRef(
                  Map.of("benchmark", "scale", "simulated", !isLargestFile, "ratios", figures))
              .render(ConfigRenderOptions.concise().setFormatted(true)));
    }
    return 0;
  }

  private Map<String, Double> print(String scenario, Map<String, Double> figures) {
    System.out.println(isLargestFile ? scenario : scenario + " (simulated)");
    figures.forEach((name, value) -> System.out.printf("  %-42s %8.3f%n", name, value));
    return figures;
  }
}
