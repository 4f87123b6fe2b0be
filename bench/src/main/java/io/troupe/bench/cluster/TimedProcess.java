package io.troupe.bench.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A running program whose output goes to a file. Closing it kills the program. */
public final class TimedProcess implements AutoCloseable {
  private static final Duration DEFAULT_LIMIT = Duration.ofHours(2);
  private static final int REPORTED_CHARACTERS = 2_000;
  private final List<String> command;
  private final Path log;
  private final long startNanos;
  private final Process process;

  /**
   * The result of a program that has not failed.
   *
   * @param isComplete false if the program was stopped at its time limit
   */
  public record Outcome(double seconds, boolean isComplete, String output) {}

  private TimedProcess(Path directory, List<String> command) throws IOException {
    this.command = command;
    this.log = Files.createTempFile("troupe-bench-", ".out");
    this.startNanos = System.nanoTime();
    try {
      this.process =
          new ProcessBuilder(command)
              .directory(directory.toFile())
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
    } catch (IOException e) {
      Files.delete(log);
      throw e;
    }
    process.getOutputStream().close();
  }

  public static TimedProcess start(Path directory, List<String> command) throws IOException {
    return new TimedProcess(directory, command);
  }

  /** Runs a program to its end, and throws with its output if it fails. */
  public static Outcome run(Path directory, List<String> command)
      throws IOException, InterruptedException {
    Outcome outcome = run(directory, command, DEFAULT_LIMIT);
    if (!outcome.isComplete()) {
      throw new IOException(String.join(" ", command) + " did not end: " + outcome.output());
    }
    return outcome;
  }

  public static Outcome run(Path directory, List<String> command, Duration limit)
      throws IOException, InterruptedException {
    try (TimedProcess running = start(directory, command)) {
      return running.await(limit);
    }
  }

  /** Waits for the end or for the limit, and throws with the output if the program fails. */
  public Outcome await(Duration limit) throws IOException, InterruptedException {
    boolean hasEnded = process.waitFor(limit);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    String output = new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
    if (hasEnded && process.exitValue() != 0) {
      List<String> words =
          command.subList(command.indexOf("io.troupe.node.Main") + 1, command.size());
      throw new IOException(
          output.substring(Math.max(0, output.length() - REPORTED_CHARACTERS)).strip()
              + " (status "
              + process.exitValue()
              + " of "
              + String.join(" ", words)
              + ")");
    }
    return new Outcome(seconds, hasEnded, output);
  }

  /** Whether a program is on the PATH. */
  public static boolean isInstalled(String program) throws IOException, InterruptedException {
    return !run(Path.of("/"), List.of("sh", "-c", "command -v $0 || :", program))
        .output()
        .isEmpty();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  @Override
  public void close() throws IOException {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
    Files.delete(log);
  }
}
