package io.troupe.bench.engines;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Starts {@link WorkloadProcessMain} processes with identical flags, and reads their measurements.
 *
 * @param jvmOptions additional options, such as a profiler's
 * @param limitSeconds the time after which a process is killed
 */
record WorkloadProcessLauncher(List<String> jvmOptions, long limitSeconds) {
  /** The node's flags, plus the module access that LMDB's binding needs. */
  private static final List<String> FLAGS =
      List.of(
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-opens=java.base/java.nio=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "--enable-native-access=ALL-UNNAMED",
          "-XX:+UseSerialGC",
          "-Xmx2g");

  /** A child process did not finish successfully. */
  static final class WorkloadFailedException extends Exception {
    private static final long serialVersionUID = 1L;

    private WorkloadFailedException(String message) {
      super(message);
    }
  }

  private Process start(List<String> arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(FLAGS);
    command.addAll(jvmOptions);
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(WorkloadProcessMain.class.getName());
    command.addAll(arguments);
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  /** Runs a workload, and returns its measurements. */
  List<MeasurementWriter.Line> run(EngineWorkloadKind work, EngineBenchConfig setup)
      throws Exception {
    if (work == EngineWorkloadKind.OPEN) {
      fillAndKill(setup);
    }
    List<MeasurementWriter.Line> lines = new ArrayList<>();
    Process process = start(WorkloadProcessMain.arguments(work.label(), setup));
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      CompletableFuture<Void> late = killOnTimeout(process);
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        MeasurementWriter.parse(line).ifPresent(lines::add);
      }
      late.cancel(false);
    }
    int code = process.waitFor();
    if (code != 0) {
      throw new WorkloadFailedException(
          setup.engine().label() + ", " + work.label() + ": exit code " + code);
    }
    return lines;
  }

  private void fillAndKill(EngineBenchConfig setup) throws Exception {
    Process process = start(WorkloadProcessMain.fillArguments(setup));
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      CompletableFuture<Void> late = killOnTimeout(process);
      String line = output.readLine();
      while (line != null && !MeasurementWriter.isReady(line)) {
        line = output.readLine();
      }
      late.cancel(false);
      process.destroyForcibly().waitFor();
      if (line == null) {
        throw new WorkloadFailedException(
            setup.engine().label() + ": the process that fills the store failed or timed out");
      }
    }
  }

  private CompletableFuture<Void> killOnTimeout(Process process) {
    return CompletableFuture.runAsync(
        process::destroyForcibly,
        CompletableFuture.delayedExecutor(limitSeconds, TimeUnit.SECONDS));
  }
}
