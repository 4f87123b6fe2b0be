package io.troupe.bench.codes;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.TargetResults;
import io.troupe.bench.report.TargetRunOptions;
import io.troupe.node.cli.volume.ErasureCodeConverter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code bench codes}: measures erasure-coded volumes. */
@Command(
    name = "codes",
    description =
        "Measures erasure-coded volumes on local processes with TLS, against three copies and SeaweedFS. Needs root, iproute2, /dev/fuse and weed.",
    mixinStandardHelpOptions = true)
public final class ErasureCodeBench implements Callable<Integer> {
  /** Data waits until the benchmark has it coded. */
  private static final String CODE_ON_REQUEST = "code-after=1d";

  private static final String CODE_AT_ONCE = "code-after=1s";

  enum Row {
    SPACE,
    THROUGHPUT,
    DEGRADED,
    REBUILD
  }

  private interface Workload {
    void run(CodedVolume volume, Path directory) throws IOException, InterruptedException;
  }

  @Mixin private TargetRunOptions options = new TargetRunOptions();

  @Option(
      names = "--rows",
      split = ",",
      description = "rows to measure: ${COMPLETION-CANDIDATES} (default: all)")
  private List<Row> rows = List.of(Row.values());

  @Option(
      names = "--size",
      paramLabel = "MIB",
      description =
          "MiB of data in one pass of THROUGHPUT, DEGRADED and REBUILD (default: ${DEFAULT-VALUE})")
  private int mib = 1024;

  @Option(
      names = "--space-size",
      paramLabel = "MIB",
      description = "MiB of data in SPACE (default: ${DEFAULT-VALUE})")
  private int spaceMib = 10_240;

  @Option(
      names = "--code",
      paramLabel = "K+M",
      converter = ErasureCodeConverter.class,
      description =
          "the code of all rows but SPACE, which measures 2+1 and 4+1 (default: ${DEFAULT-VALUE})")
  private ErasureCode code = new ErasureCode(2, 1);

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (mib < 1 || spaceMib < 1) {
      throw new ParameterException(
          spec.commandLine(), "--size and --space-size must be at least 1");
    }
    if (rows.contains(Row.REBUILD) && !TimedProcess.isInstalled(SeaweedFsPeer.PROGRAM)) {
      throw new ParameterException(
          spec.commandLine(),
          "weed is not on the PATH; install SeaweedFS, or leave out REBUILD with --rows");
    }
    return options.run(
        "codes",
        (root, results) -> {
          for (Row row : rows) {
            measure(row, root, results);
          }
        });
  }

  private void measure(Row row, Path root, TargetResults results)
      throws IOException, InterruptedException {
    switch (row) {
      case SPACE -> {
        onNewCluster(
            row,
            root,
            new ErasureCode(2, 1),
            (volume, _) -> SpaceWorkload.run(volume, spaceMib, 1.6, 1.52, results));
        onNewCluster(
            row,
            root,
            new ErasureCode(4, 1),
            (volume, _) -> SpaceWorkload.run(volume, spaceMib, 1.35, 1.27, results));
      }
      case THROUGHPUT ->
          onNewCluster(
              row,
              root,
              code,
              (volume, _) -> CodedThroughputWorkload.againstCopies(volume, mib, results));
      case DEGRADED ->
          onNewCluster(
              row,
              root,
              code,
              (volume, _) -> CodedThroughputWorkload.degraded(volume, mib, results));
      case REBUILD ->
          onNewCluster(
              row,
              root,
              code,
              (volume, place) ->
                  RebuildWorkload.run(volume, mib, place.resolve("seaweedfs"), results));
    }
  }

  private void onNewCluster(Row row, Path root, ErasureCode used, Workload workload)
      throws IOException, InterruptedException {
    Path place = Files.createTempDirectory(root, row.name().toLowerCase(Locale.ROOT) + "-");
    BenchCluster.OsdSetup osds =
        BenchCluster.OsdSetup.forCode(used, row == Row.THROUGHPUT ? CODE_AT_ONCE : CODE_ON_REQUEST);
    System.out.printf("  %s with %s on %d OSDs%n", row, used, osds.count());
    try (BenchCluster cluster =
            BenchCluster.start(BenchCluster.Layout.FOR_SPEED, true, place, osds);
        CodedVolume volume = new CodedVolume(cluster, used)) {
      workload.run(volume, place);
    }
    if (!options.keepsData()) {
      BenchTempDirectory.delete(place);
    }
  }
}
