package io.troupe.bench.cluster;

import io.troupe.actors.time.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A {@code troupe} process on a virtual host, which can be restarted on the same data. It logs to a
 * file.
 */
public final class BenchNodeProcess {
  private static final long START_SECONDS = 300;
  private static final long STOP_SECONDS = 60;
  private static final Pattern RUNS = Pattern.compile("is running|(is|are) mounted on");

  private final ShellProcessLauncher shell;
  private final String name;
  private final VirtualNetwork.Host host;
  private final int port;
  private final Path log;
  private final Path data;
  private final Supplier<List<String>> command;
  private @Nullable ProcessHandle process;
  private long logStart; // log offset at which the current process started

  /**
   * Creates a node without starting it.
   *
   * @param commandLine the command from {@link JvmCommandLine}, with the arguments for the next
   *     start
   */
  BenchNodeProcess(
      ShellProcessLauncher shell,
      String name,
      VirtualNetwork.Host host,
      int port,
      Path logs,
      Supplier<List<String>> commandLine) {
    this.shell = shell;
    this.name = name;
    this.host = host;
    this.log = logs.resolve(name + ".log");
    this.data = logs.resolve(name);
    this.port = port;
    this.command = () -> host.wrapCommand(commandLine.get());
  }

  public String name() {
    return name;
  }

  /** Returns the data directory. */
  public Path data() {
    return data;
  }

  public VirtualNetwork.Host host() {
    return host;
  }

  /** Returns {@code host:port}, as subcommands expect it. */
  public String address() {
    return host.address() + ":" + port;
  }

  /** Returns the pid. The process must have been started. */
  public long pid() {
    return Objects.requireNonNull(process).pid();
  }

  /** Starts the process and does not wait for it. */
  public void launch() throws IOException {
    logStart = logLength();
    if (!Files.exists(log)) { // the log may be read before the process creates it
      Files.createFile(log);
    }
    process = shell.start(command.get(), log);
  }

  /**
   * Waits until the node logs that it is running.
   *
   * @throws IllegalStateException if it exits first, or takes too long
   */
  public void awaitRunning() throws IOException, InterruptedException {
    await(RUNS);
  }

  /** Waits until the node logs a matching line. */
  void await(Pattern line) throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(Duration.ofSeconds(START_SECONDS));
    while (!line.matcher(logFrom(logStart)).find()) {
      if (!isAlive() || deadline.hasExpired()) {
        throw new IllegalStateException(name + " did not start, see " + log);
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  /** Runs the command to completion, and throws if it fails. */
  void runToEnd() throws IOException {
    shell.run(command.get(), log);
  }

  /** Waits for the process to exit; returns false on timeout. */
  public boolean awaitExit(long seconds) throws InterruptedException {
    ProcessHandle p = process;
    try {
      if (p != null) {
        p.onExit().get(seconds, TimeUnit.SECONDS);
      }
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the current length of the log, for {@link #logFrom}. */
  public long logLength() throws IOException {
    return Files.exists(log) ? Files.size(log) : 0;
  }

  /** Returns the log from the given offset on. */
  public String logFrom(long position) throws IOException {
    byte[] all = Files.readAllBytes(log);
    int from = (int) Math.min(position, all.length);
    return new String(all, from, all.length - from, StandardCharsets.UTF_8);
  }

  /** The number in the last line of this process that the pattern matches. */
  OptionalLong lastNumber(Pattern line) throws IOException {
    OptionalLong last = OptionalLong.empty();
    for (Matcher m = line.matcher(logFrom(logStart)); m.find(); ) {
      last = OptionalLong.of(Long.parseLong(m.group(1)));
    }
    return last;
  }

  public boolean isAlive() {
    ProcessHandle p = process;
    return p != null && p.isAlive();
  }

  /** {@code kill -9}. */
  public void kill() throws InterruptedException {
    ProcessHandle p = process;
    if (p != null) {
      p.destroyForcibly();
      if (!awaitExit(STOP_SECONDS)) {
        throw new IllegalStateException(name + " cannot be killed");
      }
    }
  }

  /** Sends SIGTERM, and waits for the exit. */
  public void terminate() throws InterruptedException {
    ProcessHandle p = process;
    if (p != null) {
      p.destroy();
      if (!awaitExit(STOP_SECONDS)) {
        throw new IllegalStateException(name + " did not stop, see " + log);
      }
    }
  }

  /** SIGSTOP, or SIGCONT. */
  public void pause(boolean paused) throws IOException, InterruptedException {
    ProcessHandle p = process;
    if (p != null && p.isAlive()) {
      shell.run("kill " + (paused ? "-STOP " : "-CONT ") + p.pid());
    }
  }
}
