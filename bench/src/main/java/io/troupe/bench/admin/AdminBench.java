package io.troupe.bench.admin;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.BenchmarkReport;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench admin}. */
@Command(
    name = "admin",
    description =
        "Measures the trash, troupe du, and the cost of the counters of troupe top. Needs root and /dev/fuse.",
    mixinStandardHelpOptions = true)
public final class AdminBench implements Callable<Integer> {
  private static final int FILES_PER_DIRECTORY = 1_000;
  private static final int FILE_BYTES = 4_096;

  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--removed",
      paramLabel = "N",
      description = "files that each rm -rf removes (default: ${DEFAULT-VALUE})")
  private int removed = 20_000;

  @Option(
      names = "--counted",
      paramLabel = "N",
      description = "files that du counts (default: ${DEFAULT-VALUE})")
  private int counted = 1_000_000;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "rounds of rm -rf (default: ${DEFAULT-VALUE})")
  private int rounds = 7;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "also write the results to this file")
  private @Nullable Path json;

  /** Passed by {@code bench floors}. One run yields all figures. */
  @Option(names = "--only", hidden = true)
  List<String> ignored = new ArrayList<>();

  private final Map<String, Double> ratios = new LinkedHashMap<>();

  @Override
  public Integer call() throws Exception {
    if (removed < 1 || counted < 1 || rounds < 1) {
      System.err.println("--removed, --counted and --rounds must be at least 1");
      return 2;
    }
    try (BenchTempDirectory scratch = directory.scratch();
        BenchCluster cluster =
            BenchCluster.start(BenchCluster.Layout.FOR_SPEED, true, scratch.root())) {
      cluster.run("mkvol", "plain", "--replicas", "3");
      cluster.run("mkvol", "kept", "--replicas", "3", "--trash", "1d");
      measureRemovals(cluster);
      measureCounting(cluster, scratch.root());
      measureDiskUsage(cluster);
    }
    BenchmarkReport.printRatios("admin", ratios, Optional.ofNullable(json));
    return 0;
  }

  private static Path createTree(Path mount, int files, int fileBytes)
      throws IOException, InterruptedException {
    Path tree = Files.createDirectory(mount.resolve("tree"));
    byte[] content = new byte[fileBytes];
    new Random(1).nextBytes(content);
    for (int i = 0; i < files; i++) {
      Path parent = tree.resolve("d" + i / FILES_PER_DIRECTORY);
      if (i % FILES_PER_DIRECTORY == 0) {
        Files.createDirectory(parent);
      }
      Files.write(parent.resolve("f" + i), content);
    }
    shell(mount, "sync .");
    return tree;
  }

  private static TimedProcess.Outcome shell(Path mount, String script)
      throws IOException, InterruptedException {
    return TimedProcess.run(mount, List.of("sh", "-ec", script));
  }

  private void measureRemovals(BenchCluster cluster) throws Exception {
    try (BenchCluster.TemporaryMount plain = cluster.mountTemporarily("plain");
        BenchCluster.TemporaryMount kept = cluster.mountTemporarily("kept")) {
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("admin", "no trash", "trash");
      comparison.add("rm -rf", () -> remove(plain.path()), () -> remove(kept.path()));
      BenchmarkReport report = comparison.run(rounds, true);
      System.out.print(report.table());
      report.ratios(1).values().forEach(ratio -> ratios.put("rm -rf, trash / no trash", ratio));
      cluster.run("trash", "restore", "kept:/tree");
      requireFiles(shell(kept.path(), "find tree -type f | wc -l").output(), removed);
    }
  }

  /** The time ends when the MRC has stored the removals. */
  private List<BenchMeasurement> remove(Path mount) throws IOException, InterruptedException {
    createTree(mount, removed, FILE_BYTES);
    shell(mount, "find tree -type f -print0 | xargs -0 sync");
    return List.of(
        new BenchMeasurement(
            "", MeasurementUnit.FILES, removed / shell(mount, "rm -rf tree; sync .").seconds()));
  }

  /** Small files have the most requests per second, and so the most counting. */
  private void measureCounting(BenchCluster cluster, Path root)
      throws IOException, InterruptedException {
    try (BenchCluster.TemporaryMount writer = cluster.mountTemporarily("plain");
        BenchCluster.TemporaryMount reader =
            cluster.mountTemporarily("plain", "reader", cluster.host("reader"), List.of())) {
      CountingProfile profile =
          CountingProfile.start(
              root,
              Stream.concat(cluster.all().stream(), Stream.of(writer.process(), reader.process()))
                  .toList());
      for (int round = 0; round < Math.ceilDiv(rounds, 2); round++) {
        createTree(writer.path(), removed, FILE_BYTES);
        shell(reader.path(), "find tree -type f -print0 | xargs -0 cat >/dev/null");
        shell(writer.path(), "rm -rf tree; sync .");
      }
      ratios.put("counting, % of samples", profile.stop());
    }
  }

  private void measureDiskUsage(BenchCluster cluster) throws IOException, InterruptedException {
    try (BenchCluster.TemporaryMount mount = cluster.mountTemporarily("plain")) {
      createTree(mount.path(), counted, 0);
    }
    long start = System.nanoTime();
    String output = cluster.run("du", "plain:/tree", "--depth", "0", "--json");
    double ours = (System.nanoTime() - start) / 1e9;
    requireFiles(output.replaceFirst("(?s).*\"files\":(\\d+).*", "$1"), counted);
    try (BenchCluster.TemporaryMount cold = cluster.mountTemporarily("plain")) {
      double seconds = shell(cold.path(), "du -s tree").seconds();
      System.out.printf(
          "%d files: troupe du takes %.1f s, and du on a new mount %.1f s%n",
          counted, ours, seconds);
      ratios.put("troupe du / cold du", seconds / ours);
    }
  }

  private static void requireFiles(String found, int expected) {
    DataMismatchException.throwUnless(
        found.strip().equals(Integer.toString(expected)),
        "found " + found.strip() + " files instead of " + expected);
  }
}
