package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code bench snapshots}: measures snapshots and backups. */
@Command(
    name = "snapshots",
    description =
        "Measures snapshots and backups on local processes with three data replicas and TLS, against MooseFS, restic and rsync. Needs root, iproute2, /dev/fuse, fio and the peers.",
    mixinStandardHelpOptions = true)
public final class SnapshotBench implements Callable<Integer> {
  /** The measurements. The first three share one populated volume. */
  enum Row {
    SNAPSHOT,
    WRITERS,
    INCREMENTAL,
    LARGE,
    SMALL,
    OVERHEAD
  }

  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--rows",
      split = ",",
      description = "rows to measure, in this order: ${COMPLETION-CANDIDATES} (default: all)")
  private List<Row> rows = List.of(Row.values());

  @Option(
      names = "--files",
      description =
          "files in the volume of SNAPSHOT, WRITERS and INCREMENTAL, rounded up to thousands (default: ${DEFAULT-VALUE})")
  private int files = 1_000_000;

  @Option(
      names = "--file-bytes",
      description = "size of each of those files (default: ${DEFAULT-VALUE})")
  private int fileBytes = 100;

  @Option(
      names = "--large-mib",
      description = "MiB in the four files of LARGE together (default: ${DEFAULT-VALUE})")
  private int largeMib = 1024;

  @Option(
      names = "--small-files",
      description = "files that SMALL restores (default: ${DEFAULT-VALUE})")
  private int smallFiles = 100_000;

  @Option(
      names = "--snapshots",
      description = "snapshots in the volume of OVERHEAD (default: ${DEFAULT-VALUE})")
  private int snapshots = 100;

  @Option(
      names = "--seconds",
      description =
          "length of a pass of OVERHEAD; a pass of WRITERS takes four times as long (default: ${DEFAULT-VALUE})")
  private double seconds = 2;

  @Option(
      names = "--peer-limit",
      description =
          "seconds after which restic or rsync is stopped, if it has also run long enough to decide the floor (default: ${DEFAULT-VALUE})")
  private int peerLimitSeconds = 60;

  @Option(names = "--no-moosefs", description = "skip the comparison with mfsmakesnapshot")
  private boolean skipsMooseFs;

  @Option(
      names = "--keep",
      paramLabel = "DIR",
      description =
          "keep the cluster in this directory, and reuse the populated volume and the first backups that it has")
  private @Nullable Path keep;

  @Override
  public Integer call() throws Exception {
    requirePrograms();
    Path root =
        (keep != null ? Files.createDirectories(keep) : directory.scratch().root()).toRealPath();
    try (BenchCluster cluster = BenchCluster.start(BenchCluster.Layout.FOR_SPEED, true, root);
        SnapshotBenchContext context =
            new SnapshotBenchContext(cluster, root, Duration.ofSeconds(peerLimitSeconds));
        PopulatedVolume populated = new PopulatedVolume(context, files, fileBytes)) {
      for (Row row : rows) {
        measure(row, context, populated);
      }
      context.log("done");
      if (keep != null) {
        context.removeVolumes();
      }
    } catch (DataMismatchException | IOException | IllegalStateException e) {
      System.out.println("WRONG: " + e.getMessage());
      System.out.println("data and logs of the nodes are in " + root);
      return 1;
    }
    if (keep == null) {
      BenchTempDirectory.delete(root);
    }
    return 0;
  }

  private void measure(Row row, SnapshotBenchContext context, PopulatedVolume populated)
      throws Exception {
    Duration pass = Duration.ofMillis((long) (seconds * 1000));
    switch (row) {
      case SNAPSHOT -> SnapshotTimeWorkload.run(context, populated, !skipsMooseFs);
      case WRITERS -> new WriterPauseWorkload(context, populated, pass.multipliedBy(4)).run();
      case INCREMENTAL -> new IncrementalBackupWorkload(context, populated).run();
      case LARGE -> LargeFileBackupWorkload.run(context, largeMib);
      case SMALL -> SmallFileRestoreWorkload.run(context, smallFiles);
      case OVERHEAD -> new SnapshotOverheadWorkload(context, pass).run(snapshots);
    }
  }

  /** Fails before the volume is populated, which takes minutes. */
  private void requirePrograms() throws IOException, InterruptedException {
    Set<String> programs = new TreeSet<>();
    for (Row row : rows) {
      programs.addAll(
          switch (row) {
            case SNAPSHOT ->
                skipsMooseFs ? List.of() : List.of("mfsmaster", "mfschunkserver", "mfsmount");
            case WRITERS -> List.of("fio");
            case INCREMENTAL -> List.of("restic", "rsync");
            case LARGE, SMALL -> List.of("restic");
            case OVERHEAD -> List.<String>of();
          });
    }
    for (String program : programs) {
      if (!TimedProcess.isInstalled(program)) {
        throw new ParameterException(
            spec.commandLine(),
            program
                + " is not installed; install it, or leave out its row with --rows or --no-moosefs");
      }
    }
  }

  @Spec private CommandSpec spec = CommandSpec.create();
}
