package io.troupe.bench.engines;

import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The child process that runs one workload on one engine. {@link WorkloadProcessLauncher} starts
 * it.
 */
public final class WorkloadProcessMain {
  private static final String FILL = "fill";

  private WorkloadProcessMain() {}

  /** Returns the arguments for {@link #main}. */
  static List<String> arguments(String work, EngineBenchConfig setup) {
    return List.of(
        work,
        setup.engine().label(),
        setup.directory().toString(),
        String.valueOf(setup.records()),
        String.valueOf(setup.seconds()),
        setup.babudb().map(Path::toString).orElse(""));
  }

  static List<String> fillArguments(EngineBenchConfig setup) {
    return arguments(FILL, setup);
  }

  /** Runs the workload. An exception ends the process with exit code 1. */
  public static void main(String[] args) throws Exception {
    PrintStream measurementOutput = System.out;
    // Keep the engines' own output out of the results.
    System.setOut(System.err);
    EngineBenchConfig setup = setup(Arrays.asList(args));
    MeasurementWriter measurements = new MeasurementWriter(measurementOutput);
    if (args[0].equals(FILL)) {
      CrashRecoveryWorkload.fill(setup, measurements);
      return;
    }
    EngineWorkloadKind work = EngineWorkloadKind.of(args[0]).orElseThrow();
    work.workload().run(setup, measurements);
    measurements.add("memory, " + work.label(), MeasurementUnit.SPACE, peak());
    // Some engines leave threads behind that would keep the process alive.
    System.exit(0);
  }

  private static double peak() throws IOException {
    return ProcessResourceUsage.peakResidentBytes() / DiskUsageSampler.MIB;
  }

  private static EngineBenchConfig setup(List<String> args) {
    return new EngineBenchConfig(
        BenchEngineKind.of(args.get(1)).orElseThrow(),
        Path.of(args.get(2)),
        false,
        EngineBenchConfig.MEMTABLE_BYTES,
        Long.parseLong(args.get(3)),
        Double.parseDouble(args.get(4)),
        args.get(5).isEmpty() ? Optional.empty() : Optional.of(Path.of(args.get(5))));
  }
}
