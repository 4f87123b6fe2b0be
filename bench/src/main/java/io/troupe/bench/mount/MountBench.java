package io.troupe.bench.mount;

import static io.troupe.bench.report.MeasurementUnit.FILES;
import static io.troupe.bench.report.MeasurementUnit.MEBIBYTES;
import static io.troupe.bench.report.MeasurementUnit.MICROSECONDS;
import static io.troupe.bench.report.MeasurementUnit.OPERATIONS;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code bench mount}: an alias that runs the workload of {@code bench compare} in two directories,
 * and reports it under the row names of earlier releases.
 */
@Command(
    name = "mount",
    description =
        "Runs the workload of compare in two directories, and prints its main rows."
            + " As root, it drops the kernel's caches before cold measurements.",
    mixinStandardHelpOptions = true)
public final class MountBench implements Callable<Integer> {
  @Mixin private BenchRunOptions options = new BenchRunOptions();

  @Option(
      names = "--ours",
      paramLabel = "DIR",
      required = true,
      description = "the directory to measure")
  private Path ours = Path.of("");

  @Option(
      names = "--peer",
      paramLabel = "DIR",
      required = true,
      description = "the baseline directory")
  private Path peer = Path.of("");

  @Option(
      names = "--size",
      paramLabel = "MIB",
      description = "size of the file that is written and read (default: ${DEFAULT-VALUE})")
  private int mebibytes = 1024;

  @Option(
      names = "--files",
      paramLabel = "N",
      description = "files to create in one directory (default: ${DEFAULT-VALUE})")
  private int files = 1000;

  @Option(
      names = "--tree",
      paramLabel = "N",
      description = "small files to unpack (default: ${DEFAULT-VALUE})")
  private int tree = 5000;

  @Option(names = "--warm", description = "do not drop the kernel's caches, even as root")
  private boolean warm;

  @Override
  public Integer call() throws Exception {
    InterleavedBenchmarkRunner comparison = new InterleavedBenchmarkRunner("mount", "peer", "ours");
    try (BenchTempDirectory scratch = BenchTempDirectory.in(peer)) {
      comparison.add("", () -> rows(run(peer, scratch)), () -> rows(run(ours, scratch)));
      options.run(comparison, false);
    }
    return 0;
  }

  private boolean dropsCaches() {
    return !warm && Files.isWritable(Path.of("/proc/sys/vm/drop_caches"));
  }

  private Config run(Path directory, BenchTempDirectory scratch)
      throws IOException, InterruptedException {
    Path output = scratch.resolve("pass.json").toAbsolutePath();
    // The tests run in the module's directory, without the launcher.
    Path launcher = Path.of(System.getenv().getOrDefault("TROUPE_LAUNCHER", "../bin/troupe"));
    String script = launcher.resolveSibling("../bench/scripts/workload/run.sh").toString();
    ProcessBuilder builder =
        new ProcessBuilder(script, directory.toAbsolutePath().toString(), output.toString());
    builder
        .environment()
        .putAll(
            Map.of(
                "BENCH_DIR", scratch.root().toAbsolutePath().toString(),
                "BENCH_PARTS", "md,fio,verify,work",
                "BENCH_FIO_MIB", Integer.toString(mebibytes),
                "BENCH_MD_FILES", Integer.toString(files),
                "BENCH_FILES", Integer.toString(tree),
                "BENCH_SECONDS", Double.toString(options.limit(1).toMillis() / 1e3),
                "BENCH_KEEP_CACHES", dropsCaches() ? "" : "1"));
    Process process = builder.redirectErrorStream(true).start();
    String log = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException("the workload needs fio, gcc, git and python3, and failed: " + log);
    }
    Config figures = ConfigFactory.parseFile(output.toFile());
    List<String> failed = figures.getStringList("failed");
    DataMismatchException.throwUnless(failed.isEmpty(), String.join("; ", failed));
    return figures;
  }

  private List<BenchMeasurement> rows(Config figures) {
    String cold = dropsCaches() ? "cold" : "not cold";
    List<BenchMeasurement> rows = new ArrayList<>();
    rows.add(row("write, 1 MiB calls, fsync", MEBIBYTES, figures, "seqwrite_1m_fsync_MiB_per_s"));
    rows.add(row("read, 1 MiB calls, " + cold, MEBIBYTES, figures, "seqread_1m_cold_MiB_per_s"));
    rows.add(row("4 KiB write + fsync", OPERATIONS, figures, "fsync_4k_iops"));
    double micros =
        figures.getDouble("fsync_4k_write_p50_us") + figures.getDouble("fsync_4k_sync_p50_us");
    rows.add(new BenchMeasurement("4 KiB write + fsync, p50", MICROSECONDS, micros));
    for (int threads : new int[] {1, 4}) {
      String suffix = threads == 1 ? ", 1 thread" : ", " + threads + " threads";
      String prefix = "md_dir_" + threads + "t_";
      rows.add(row("create" + suffix, OPERATIONS, figures, prefix + "create_ops_per_s"));
      rows.add(row("stat, " + cold + suffix, OPERATIONS, figures, prefix + "stat_ops_per_s"));
      rows.add(row("unlink" + suffix, OPERATIONS, figures, prefix + "unlink_ops_per_s"));
    }
    double untar = tree / figures.getDouble("work_untar_seconds");
    rows.add(new BenchMeasurement("tree of small files", FILES, untar));
    return rows;
  }

  private static BenchMeasurement row(
      String name, MeasurementUnit unit, Config figures, String figure) {
    return new BenchMeasurement(name, unit, figures.getDouble(figure));
  }
}
