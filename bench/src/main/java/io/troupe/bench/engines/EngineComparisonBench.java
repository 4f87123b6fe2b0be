package io.troupe.bench.engines;

import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code bench engines}: compares the LSM engine with other engines and with its targets. */
@Command(
    name = "engines",
    description = "Compares the LSM engine with RocksDB, LMDB, MVStore, BabuDB and a plain log.",
    mixinStandardHelpOptions = true)
public final class EngineComparisonBench implements Callable<Integer> {
  @Mixin private BenchRunOptions options = new BenchRunOptions();
  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();
  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--engines",
      split = ",",
      paramLabel = "ENGINE",
      description =
          "troupe, rocksdb, rocksdb-mapped, lmdb, mvstore, babudb, log (default: all available)")
  private List<String> engines = List.of();

  @Option(
      names = "--work",
      split = ",",
      paramLabel = "WORK",
      description =
          "append-sync, append-os, load, reads, scans, mixed, churn, open, replay (default: all)")
  private List<String> workloads = List.of();

  @Option(
      names = "--records",
      paramLabel = "N",
      description = "records in the data set; 5700000 are 1.5 GiB (default: ${DEFAULT-VALUE})")
  private long records = 400_000;

  @Option(
      names = "--babudb",
      paramLabel = "JAR",
      description = "BabuDB's jar; without it, BabuDB is skipped")
  private @Nullable Path babudb;

  @Option(
      names = "--limit",
      paramLabel = "S",
      description =
          "timeout in seconds per workload and engine (default: 100 per million records, at least 600)")
  private @Nullable Long limitSeconds;

  @Option(
      names = "--growth",
      split = ",",
      paramLabel = "MILLIONS",
      description =
          "instead of the workloads, measure gets, scans and appends at these data set sizes")
  private List<Double> growth = List.of();

  @Option(
      names = "--svg",
      paramLabel = "FILE",
      description = "write a chart of --growth to this file")
  private @Nullable Path svg;

  @Option(
      names = "--jvm-option",
      paramLabel = "OPTION",
      description = "an option for each workload's JVM, for example for a profiler")
  private List<String> jvmOptions = List.of();

  /** Passed by {@code bin/bench floors}; the load takes nearly all of the time anyway. */
  @Option(names = "--only", hidden = true)
  List<String> ignored = new ArrayList<>();

  @Override
  public Integer call() throws Exception {
    List<BenchEngineKind> selectedEngines = selectedEngines();
    Set<EngineWorkloadKind> chosen = selectedWorkloads();
    WorkloadProcessLauncher launcher =
        new WorkloadProcessLauncher(jvmOptions, Optional.ofNullable(limitSeconds));
    if (!growth.isEmpty()) {
      return grow(launcher);
    }
    EngineComparisonReport engineComparisonReport = new EngineComparisonReport(selectedEngines);
    List<String> failures = new ArrayList<>();
    try (BenchTempDirectory scratch = directory.scratch()) {
      for (int round = 0; round < options.rounds(1); round++) {
        Round all =
            new Round(
                scratch.resolve("round-" + round), launcher, engineComparisonReport, failures);
        all.run(selectedEngines, chosen);
      }
    }
    BenchRunOptions.clearProgress();
    System.out.printf(
        "engines: medians of %d rounds, %,d records; a ratio of 1 or more meets the goal%n%s",
        options.rounds(1), records, engineComparisonReport.table());
    options.write(engineComparisonReport.json(options.rounds(1), records));
    failures.forEach(f -> System.err.println("engines: " + f));
    return failures.isEmpty() ? 0 : 1;
  }

  /** Prints the figures measured so far even if a workload fails, and returns the exit code. */
  private int grow(WorkloadProcessLauncher launcher) throws Exception {
    DataSetScalingRun curves =
        new DataSetScalingRun(
            engines.isEmpty()
                ? List.of(BenchEngineKind.TROUPE, BenchEngineKind.ROCKSDB)
                : selectedEngines());
    List<Long> sizes = growth.stream().map(millions -> (long) (millions * 1e6)).toList();
    Optional<String> failure = Optional.empty();
    try (BenchTempDirectory scratch = directory.scratch()) {
      Path own = scratch.resolve("data");
      curves.run(sizes, own, launcher, (engine, size) -> setup(engine, own, size));
    } catch (WorkloadProcessLauncher.WorkloadFailedException e) {
      failure = Optional.of(String.valueOf(e.getMessage()));
    }
    BenchRunOptions.clearProgress();
    System.out.print(curves.table(sizes));
    if (failure.isPresent()) {
      System.err.println("engines: " + failure.get());
      return 1;
    }
    options.write(curves.json());
    Path chartFile = svg;
    if (chartFile != null) {
      Files.writeString(chartFile, curves.svg());
    }
    return 0;
  }

  private EngineBenchConfig setup(BenchEngineKind engine, Path own, long size) {
    return new EngineBenchConfig(
        engine,
        own,
        false,
        EngineBenchConfig.MEMTABLE_BYTES,
        size,
        options.limit(0.5).toNanos() / 1e9,
        Optional.ofNullable(babudb));
  }

  /** One round, which runs each workload on all engines in turn. */
  private final class Round {
    private final Path directory;
    private final WorkloadProcessLauncher launcher;
    private final EngineComparisonReport engineComparisonReport;
    private final List<String> failures;
    private final Map<BenchEngineKind, Path> loaded = new EnumMap<>(BenchEngineKind.class);

    Round(
        Path directory,
        WorkloadProcessLauncher launcher,
        EngineComparisonReport engineComparisonReport,
        List<String> failures) {
      this.directory = directory;
      this.launcher = launcher;
      this.engineComparisonReport = engineComparisonReport;
      this.failures = failures;
    }

    void run(List<BenchEngineKind> selectedEngines, Set<EngineWorkloadKind> workloads)
        throws Exception {
      for (EngineWorkloadKind work : workloads) {
        for (BenchEngineKind engine : selectedEngines) {
          if (engine.supports(work)) {
            run(engine, work);
          }
        }
      }
      BenchTempDirectory.delete(directory);
    }

    private void run(BenchEngineKind engine, EngineWorkloadKind work) throws Exception {
      Path own = directory.resolve(engine.label() + "-" + (work.onDataSet() ? "data" : "own"));
      try {
        if (work.onDataSet() && work != EngineWorkloadKind.LOAD && loaded.get(engine) == null) {
          load(engine, own);
        }
        BenchRunOptions.showProgress(work.label() + ", " + engine.label());
        for (MeasurementWriter.Line line : launcher.run(work, setup(engine, own, records))) {
          engineComparisonReport.add(engine, line);
        }
        if (work == EngineWorkloadKind.LOAD) {
          loaded.put(engine, own);
        }
      } catch (WorkloadProcessLauncher.WorkloadFailedException e) {
        failures.add(String.valueOf(e.getMessage()));
      }
      if (!work.onDataSet() && Files.exists(own)) {
        BenchTempDirectory.delete(own);
      }
    }

    /** Loads the data set without reporting, if the load workload was not selected. */
    private void load(BenchEngineKind engine, Path own) throws Exception {
      BenchRunOptions.showProgress("loading, " + engine.label());
      List<MeasurementWriter.Line> unused =
          launcher.run(EngineWorkloadKind.LOAD, setup(engine, own, records));
      loaded.put(engine, own);
    }
  }

  private List<BenchEngineKind> selectedEngines() {
    if (engines.isEmpty()) {
      List<BenchEngineKind> all = new ArrayList<>(List.of(BenchEngineKind.values()));
      if (babudb == null) {
        all.remove(BenchEngineKind.BABUDB);
      }
      return all;
    }
    List<BenchEngineKind> named = engines.stream().map(e -> known(e, BenchEngineKind::of)).toList();
    if (named.contains(BenchEngineKind.BABUDB) && babudb == null) {
      throw usageError("babudb needs --babudb JAR");
    }
    return named;
  }

  private Set<EngineWorkloadKind> selectedWorkloads() {
    Set<EngineWorkloadKind> chosen = EnumSet.noneOf(EngineWorkloadKind.class);
    workloads.forEach(w -> chosen.add(known(w, EngineWorkloadKind::of)));
    return chosen.isEmpty() ? EnumSet.complementOf(EnumSet.of(EngineWorkloadKind.GROWTH)) : chosen;
  }

  private <T> T known(String name, Function<String, Optional<T>> find) {
    return find.apply(name).orElseThrow(() -> usageError("unknown engine or workload: " + name));
  }

  private CommandLine.ParameterException usageError(String message) {
    CommandSpec known = spec;
    if (known == null) {
      throw new IllegalStateException("the benchmark was not started from the command line");
    }
    return new CommandLine.ParameterException(known.commandLine(), message);
  }
}
