package io.troupe.bench.faults;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One {@code troupe} process on a host of its own, started again and again over the same data. Its
 * log is a file.
 */
final class Node {
  private static final long START_SECONDS = 300;
  private static final long STOP_SECONDS = 60;

  private final Starter starter;
  private final String name;
  private final Network.Host host;
  private final Path log;
  private final Path data;
  private final List<String> command;
  private @Nullable ProcessHandle process;
  private long began; // where in the log this process begins

  /**
   * Not started yet.
   *
   * @param arguments of {@code troupe}
   */
  Node(Starter starter, String name, Network.Host host, Path logs, List<String> arguments) {
    this.starter = starter;
    this.name = name;
    this.host = host;
    this.log = logs.resolve(name + ".log");
    this.data = logs.resolve(name);
    List<String> all = new ArrayList<>(Program.words());
    all.addAll(arguments);
    this.command = host.inside(all);
  }

  String name() {
    return name;
  }

  /** Where it keeps what it stores, if it does. */
  Path data() {
    return data;
  }

  Network.Host host() {
    return host;
  }

  /** Starts the process and does not wait for it. */
  void launch() throws IOException {
    began = Files.exists(log) ? Files.size(log) : 0;
    process = starter.start(command, log);
  }

  /**
   * Waits until the node says that it runs.
   *
   * @throws IllegalStateException if it ends before, or takes too long
   */
  void awaitRunning() throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
    while (!logFrom(began).contains("is running")) {
      if (!isAlive() || System.nanoTime() > end) {
        throw new IllegalStateException(name + " did not start, see " + log);
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  /** Runs it as a command that ends, and has to succeed. */
  void runToEnd() throws IOException {
    starter.run(command, log);
  }

  /** False if it still runs after that time. */
  boolean awaitEnd(long seconds) throws InterruptedException {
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

  /** How long the log is now, for {@link #logFrom}. */
  long logged() throws IOException {
    return Files.exists(log) ? Files.size(log) : 0;
  }

  /** What was logged from there on. */
  String logFrom(long position) throws IOException {
    byte[] all = Files.readAllBytes(log);
    int from = (int) Math.min(position, all.length);
    return new String(all, from, all.length - from, StandardCharsets.UTF_8);
  }

  /** The number in the last line of this process that the pattern matches. */
  OptionalLong lastNumber(Pattern line) throws IOException {
    OptionalLong last = OptionalLong.empty();
    for (Matcher m = line.matcher(logFrom(began)); m.find(); ) {
      last = OptionalLong.of(Long.parseLong(m.group(1)));
    }
    return last;
  }

  boolean isAlive() {
    ProcessHandle p = process;
    return p != null && p.isAlive();
  }

  /** {@code kill -9}. */
  void kill() throws InterruptedException {
    ProcessHandle p = process;
    if (p != null) {
      p.destroyForcibly();
      if (!awaitEnd(STOP_SECONDS)) {
        throw new IllegalStateException(name + " cannot be killed");
      }
    }
  }

  /** SIGTERM, and waits for its end. */
  void terminate() throws InterruptedException {
    ProcessHandle p = process;
    if (p != null) {
      p.destroy();
      if (!awaitEnd(STOP_SECONDS)) {
        throw new IllegalStateException(name + " did not stop, see " + log);
      }
    }
  }

  /** SIGSTOP, or SIGCONT. */
  void pause(boolean paused) throws IOException, InterruptedException {
    ProcessHandle p = process;
    if (p != null && p.isAlive()) {
      starter.run("kill " + (paused ? "-STOP " : "-CONT ") + p.pid());
    }
  }
}
