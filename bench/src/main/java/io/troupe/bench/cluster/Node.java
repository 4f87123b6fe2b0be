package io.troupe.bench.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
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
public final class Node {
  private static final long START_SECONDS = 300;
  private static final long STOP_SECONDS = 60;
  private static final Pattern RUNS = Pattern.compile("is running|is mounted on");

  private final Starter starter;
  private final String name;
  private final Network.Host host;
  private final int port;
  private final Path log;
  private final Path data;
  private final List<String> command;
  private @Nullable ProcessHandle process;
  private long began; // where in the log this process begins

  /**
   * Not started yet.
   *
   * @param words of a {@link Program}, with its arguments
   */
  Node(Starter starter, String name, Network.Host host, int port, Path logs, List<String> words) {
    this.starter = starter;
    this.name = name;
    this.host = host;
    this.log = logs.resolve(name + ".log");
    this.data = logs.resolve(name);
    this.port = port;
    this.command = host.inside(words);
  }

  public String name() {
    return name;
  }

  /** Where it keeps what it stores, if it does. */
  public Path data() {
    return data;
  }

  public Network.Host host() {
    return host;
  }

  /** As verbs want to be told of it. */
  public String address() {
    return host.address() + ":" + port;
  }

  /** Of its process, which has to have been started. */
  public long pid() {
    return Objects.requireNonNull(process).pid();
  }

  /** Starts the process and does not wait for it. */
  public void launch() throws IOException {
    began = logged();
    if (!Files.exists(log)) { // it is read before the process has got to that
      Files.createFile(log);
    }
    process = starter.start(command, log);
  }

  /**
   * Waits until the node says that it runs.
   *
   * @throws IllegalStateException if it ends before, or takes too long
   */
  public void awaitRunning() throws IOException, InterruptedException {
    await(RUNS);
  }

  /** The same for any line. */
  void await(Pattern line) throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
    while (!line.matcher(logFrom(began)).find()) {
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
  public boolean awaitEnd(long seconds) throws InterruptedException {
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
  public long logged() throws IOException {
    return Files.exists(log) ? Files.size(log) : 0;
  }

  /** What was logged from there on. */
  public String logFrom(long position) throws IOException {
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

  public boolean isAlive() {
    ProcessHandle p = process;
    return p != null && p.isAlive();
  }

  /** {@code kill -9}. */
  public void kill() throws InterruptedException {
    ProcessHandle p = process;
    if (p != null) {
      p.destroyForcibly();
      if (!awaitEnd(STOP_SECONDS)) {
        throw new IllegalStateException(name + " cannot be killed");
      }
    }
  }

  /** SIGTERM, and waits for its end. */
  public void terminate() throws InterruptedException {
    ProcessHandle p = process;
    if (p != null) {
      p.destroy();
      if (!awaitEnd(STOP_SECONDS)) {
        throw new IllegalStateException(name + " did not stop, see " + log);
      }
    }
  }

  /** SIGSTOP, or SIGCONT. */
  public void pause(boolean paused) throws IOException, InterruptedException {
    ProcessHandle p = process;
    if (p != null && p.isAlive()) {
      starter.run("kill " + (paused ? "-STOP " : "-CONT ") + p.pid());
    }
  }
}
