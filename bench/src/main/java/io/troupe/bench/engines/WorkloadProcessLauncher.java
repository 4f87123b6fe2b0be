package io.troupe.bench.engines;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Starts {@link WorkloadProcessMain} processes with identical flags, and reads their measurements.
 *
 * @param jvmOptions additional options, such as a profiler's
 * @param limitSeconds the time after which a process is killed; if empty, it depends on the size of
 *     the data set
 */
record WorkloadProcessLauncher(List<String> jvmOptions, Optional<Long> limitSeconds) {
  private static final long MIN_LIMIT_SECONDS = 600;

  /** A third of the slowest engine's load rate on two cores. */
  private static final long MIN_RECORDS_PER_SECOND = 10_000;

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
    CompletableFuture<Boolean> timedOut = killOnTimeout(process, setup);
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        MeasurementWriter.parse(line).ifPresent(lines::add);
      }
    }
    int code = process.waitFor();
    timedOut.complete(false);
    if (code != 0) {
      throw failure(work.label(), setup, timedOut.join(), code);
    }
    return lines;
  }

  private void fillAndKill(EngineBenchConfig setup) throws Exception {
    Process process = start(WorkloadProcessMain.fillArguments(setup));
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      CompletableFuture<Boolean> timedOut = killOnTimeout(process, setup);
      String line = output.readLine();
      while (line != null && !MeasurementWriter.isReady(line)) {
        line = output.readLine();
      }
      timedOut.complete(false);
      int code = process.destroyForcibly().waitFor();
      if (line == null) {
        throw failure("filling the store", setup, timedOut.join(), code);
      }
    }
  }

  private WorkloadFailedException failure(
      String step, EngineBenchConfig setup, boolean timedOut, int code) {
    String cause =
        timedOut
            ? "not finished after " + limitSeconds(setup.records()) + " s; raise --limit"
            : "exit code " + code;
    return new WorkloadFailedException(setup.engine().label() + ", " + step + ": " + cause);
  }

  long limitSeconds(long records) {
    return limitSeconds.orElse(Math.max(MIN_LIMIT_SECONDS, records / MIN_RECORDS_PER_SECOND));
  }

  /** Kills the process at the time limit, unless the caller completes the result with false. */
  private CompletableFuture<Boolean> killOnTimeout(Process process, EngineBenchConfig setup) {
    CompletableFuture<Boolean> timedOut =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, limitSeconds(setup.records()), TimeUnit.SECONDS);
    var unused =
        timedOut.thenAccept(
            isLate -> {
              if (isLate) {
                // Unlike Process.destroyForcibly, this leaves the output open for its reader.
                process.toHandle().destroyForcibly();
              }
            });
    return timedOut;
  }
}
