package io.troupe.node.it;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.troupe.testkit.TestConditionPoller;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * A {@code troupe} process whose output is captured. It runs the jar named by {@code
 * -Dtroupe.test.jar}, or else the classes under test. Closing it kills the process. Short
 * subcommands run as an {@link InJvmCommand}.
 */
final class TroupeProcess implements AutoCloseable {
  private static final long READY_SECONDS = 180;
  private static final long STOP_SECONDS = 45;
  private static final long TRAINING_SECONDS = 300;
  private static final Duration OUTPUT_LIMIT = Duration.ofSeconds(5);
  private static final String MAIN = "io.troupe.node.Main";
  private static final String LOCAL_NODES = "-Dtroupe.tls.local-nodes=";
  static final String JAR = System.getProperty("troupe.test.jar", "");

  /** Restores the default. Mounts of other tests save the second JVM. */
  static final String WITH_SPARE = "-Dtroupe.fuse.spare-process=true";

  private final Process process;
  private final List<String> output = new ArrayList<>();
  private final CompletableFuture<String> ready = new CompletableFuture<>();
  private final Thread collector;

  private TroupeProcess(Process process, String readyMark, Writer copy) {
    this.process = process;
    this.collector =
        Thread.ofPlatform()
            .daemon()
            .name("output-of-" + process.pid())
            .start(() -> collect(readyMark, copy));
  }

  /**
   * Starts {@code troupe ARGS} and returns once a line with the mark was printed.
   *
   * @throws AssertionError with all output, if the process ends first or the mark is not seen in
   *     time
   */
  static TroupeProcess start(String readyMark, List<String> args) throws IOException {
    if (InJvmCommand.canRun(args)) {
      return startInJvm(readyMark, args);
    }
    return run(readyMark, command(args));
  }

  /** Runs it as an {@link InJvmCommand}, which cannot be killed or frozen. */
  static TroupeProcess startInJvm(String readyMark, List<String> args) throws IOException {
    return run(readyMark, args, () -> InJvmCommand.start(withTestDefaults(args)));
  }

  /**
   * Starts the node of another build, or else the one under test as {@link
   * NodeLaunchMode#TEST_JVM}.
   *
   * @param build classes that take the place of those under test
   */
  static TroupeProcess start(Optional<Path> build, String readyMark, List<String> args)
      throws IOException {
    if (build.isEmpty()) {
      return NodeLaunchMode.TEST_JVM.start(readyMark, args);
    }
    String rest = JAR.isEmpty() ? System.getProperty("java.class.path") : JAR;
    String classes = build.get() + File.pathSeparator + rest;
    return run(readyMark, command(List.of(), classes, args));
  }

  /** Runs a test's own program in a new JVM. */
  static TroupeProcess startProgram(Class<?> main, String readyMark, List<String> args)
      throws IOException {
    List<String> command = command(List.of(), System.getProperty("java.class.path"), args);
    command.set(command.indexOf(MAIN), main.getName());
    return run(readyMark, command);
  }

  /** Starts a process with additional environment variables, given as {@code NAME=value}. */
  static TroupeProcess startWith(List<String> environment, String readyMark, List<String> args)
      throws IOException {
    List<String> command = new ArrayList<>(List.of("env"));
    command.addAll(environment);
    command.addAll(command(args));
    return run(readyMark, command);
  }

  /** The environment that shifts the wall clock of a process by libfaketime, as in {@code +1h}. */
  static List<String> clockOffset(String offset) {
    return List.of(
        "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", // the dynamic linker expands $LIB
        "FAKETIME=" + offset,
        "DONT_FAKE_MONOTONIC=1",
        "FAKETIME_FORCE_MONOTONIC_FIX=0");
  }

  /** Returns the command line that runs {@code troupe ARGS} in a new JVM. */
  static List<String> command(List<String> args) {
    return JAR.isEmpty()
        ? command(List.of(), System.getProperty("java.class.path"), args)
        : command(
            List.of(
                JvmStartupCache.OPTION,
                "-Xlog:aot=off,cds=off",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0"),
            JAR,
            args);
  }

  private static List<String> command(List<String> options, String classPath, List<String> args) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(System.getProperty("troupe.test.jvm").strip().split("\\s+")));
    command.addAll(List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(options);
    command.addAll(List.of("-cp", classPath, MAIN));
    command.addAll(withTestDefaults(args));
    return command;
  }

  private static List<String> withTestDefaults(List<String> args) {
    if (args.getFirst().equals("mount") && !args.contains(WITH_SPARE)) {
      return Stream.concat(args.stream(), Stream.of("-Dtroupe.fuse.spare-process=false")).toList();
    }
    return List.of("node", "up").contains(args.getFirst()) && !configuresSecurity(args)
        ? Stream.concat(args.stream(), Stream.of("-Dtroupe.security=none")).toList()
        : args;
  }

  /**
   * Whether the arguments configure security. Other nodes run unauthenticated: they start faster
   * and leave nothing in the home directory.
   */
  private static boolean configuresSecurity(List<String> args) {
    return args.stream()
        .anyMatch(a -> a.startsWith(LOCAL_NODES) || a.startsWith("-Dtroupe.security="));
  }

  /**
   * Returns the option that keeps a node secured, as by default, and lets other commands find its
   * key.
   */
  static String localNodes(Path dir) {
    return LOCAL_NODES + dir.resolve("local-nodes");
  }

  /** Starts a process that writes a startup cache when {@link #finishCache} stops it. */
  static TroupeProcess startForCache(Path cache, String readyMark, List<String> args)
      throws IOException {
    return run(readyMark, command(List.of("-XX:AOTCacheOutput=" + cache), JAR, args));
  }

  /** Starts a process of the jar without a startup cache. */
  static TroupeProcess startUncached(String readyMark, List<String> args) throws IOException {
    return run(readyMark, command(List.of(), JAR, args));
  }

  void finishCache() {
    // Not Process.destroy: it closes the output, and so ends the child that writes the cache.
    process.toHandle().destroy();
    await(TRAINING_SECONDS);
  }

  /** Starts an arbitrary command line, such as that of an installed package. */
  static TroupeProcess start(String readyMark, String command) throws IOException {
    return run(readyMark, List.of(command.split(" ", -1)));
  }

  /** Also writes each line of output to a file at once, so that it survives a killed test run. */
  static TroupeProcess start(String readyMark, String command, Path log) throws IOException {
    List<String> words = List.of(command.split(" ", -1));
    Launcher launcher = new ProcessBuilder(words).redirectErrorStream(true)::start;
    return run(readyMark, words, launcher, Files.newBufferedWriter(log));
  }

  private static TroupeProcess run(String readyMark, List<String> command) throws IOException {
    return run(readyMark, command, new ProcessBuilder(command).redirectErrorStream(true)::start);
  }

  @FunctionalInterface
  private interface Launcher {
    Process start() throws IOException;
  }

  private static TroupeProcess run(String readyMark, List<String> command, Launcher launcher)
      throws IOException {
    return run(readyMark, command, launcher, Writer.nullWriter());
  }

  private static TroupeProcess run(
      String readyMark, List<String> command, Launcher launcher, Writer copy) throws IOException {
    TroupeProcess p = new TroupeProcess(launcher.start(), readyMark, copy);
    try {
      p.ready.get(READY_SECONDS, TimeUnit.SECONDS);
      return p;
    } catch (ExecutionException | TimeoutException | InterruptedException e) {
      p.close();
      throw new AssertionError("not ready: " + String.join(" ", command) + "\n" + p.output(), e);
    }
  }

  private void collect(String readyMark, Writer copy) {
    try (copy;
        BufferedReader r = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = r.readLine(); line != null; line = r.readLine()) {
        synchronized (output) {
          output.add(line);
        }
        copy.append(line).append('\n').flush();
        if (line.contains(readyMark)) {
          ready.complete(line);
        }
      }
      ready.completeExceptionally(new IOException("process ended"));
    } catch (IOException e) {
      ready.completeExceptionally(e);
    }
  }

  /** Returns the line that contained the ready marker. */
  String readyLine() {
    return ready.join();
  }

  String output() {
    synchronized (output) {
      return String.join("\n", output);
    }
  }

  /**
   * Sends SIGSTOP, simulating a suspended machine, and waits until all threads have stopped. On a
   * busy machine they keep running for a while.
   */
  void freeze() {
    signal(19);
    TestConditionPoller.holds(
        "the process is frozen", Duration.ofSeconds(STOP_SECONDS), this::isFrozen);
  }

  private boolean isFrozen() throws IOException {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid() + "/task"))) {
      for (Path thread : threads.toList()) {
        String stat = Files.readString(thread.resolve("stat"));
        char state = stat.charAt(stat.lastIndexOf(')') + 2);
        if (state == 'R' || state == 'S') {
          return false;
        }
      }
      return true;
    }
  }

  /** Sends SIGCONT after {@link #freeze}. */
  void resume() {
    signal(18);
  }

  /**
   * Calls kill(2) directly. A child process would inherit this JVM's files, and block on a frozen
   * mount while closing them.
   */
  @SuppressWarnings("restricted")
  private void signal(int number) {
    requireOwnProcess();
    Linker linker = Linker.nativeLinker();
    MethodHandle kill =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("kill"),
            FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
    try {
      if ((int) kill.invokeExact((int) process.pid(), number) != 0) {
        throw new AssertionError("no process " + process.pid());
      }
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
  }

  /** {@code kill -9}. */
  void kill() {
    requireOwnProcess();
    killWithSupervisor();
    await(STOP_SECONDS);
  }

  /** Like {@link #kill}, but its child processes survive, as they do after a crash. */
  void crash() {
    requireOwnProcess();
    process.destroyForcibly();
    await(STOP_SECONDS);
  }

  private void requireOwnProcess() {
    if (process instanceof InJvmCommand) {
      throw new AssertionError("a signal needs a process: start the node with OWN_PROCESS");
    }
  }

  /**
   * Kills the descendants too, as a machine crash would, so that no process takes over the mount.
   */
  private void killWithSupervisor() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }

  /** SIGTERM; returns the exit status. */
  int terminate() {
    if (process instanceof InJvmCommand) {
      process.destroy();
    } else {
      process.toHandle().destroy(); // Process.destroy would close the output before the last lines
    }
    await(STOP_SECONDS);
    return process.exitValue();
  }

  private void await(long seconds) {
    try {
      if (!process.waitFor(seconds, TimeUnit.SECONDS)) {
        process.destroyForcibly();
        throw new AssertionError("did not end within " + seconds + " s\n" + output());
      }
      collector.join(OUTPUT_LIMIT); // a surviving child may keep the pipe open
      if (process instanceof InJvmCommand command) {
        command.awaitPortReleased(Duration.ofSeconds(READY_SECONDS));
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the total bytes that the process has passed to write(2). */
  long bytesWritten() throws IOException {
    return Files.readAllLines(Path.of("/proc/" + process.pid() + "/io")).stream()
        .filter(line -> line.startsWith("wchar: "))
        .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
        .sum();
  }

  boolean isAlive() {
    return process.isAlive();
  }

  @Override
  public void close() {
    if (process.isAlive()) {
      killWithSupervisor();
      await(STOP_SECONDS);
    }
  }

  /**
   * Ends a cluster. Nodes in the test's JVM can only stop gracefully, so they do it together and
   * while the others still answer.
   */
  static void closeAll(List<TroupeProcess> all) {
    List<TroupeProcess> inJvm =
        all.stream().filter(p -> p.process instanceof InJvmCommand).toList();
    inJvm.forEach(p -> p.process.destroy());
    try {
      assertAll(inJvm.stream().map(p -> p::close));
    } finally {
      assertAll(all.stream().filter(p -> !inJvm.contains(p)).map(p -> p::close));
    }
  }

  /** Detaches whatever is still mounted there. */
  static void detach(Path mount) {
    try {
      if (Files.readString(Path.of("/proc/self/mounts")).contains(" " + mount + " ")) {
        ShellRunner.run(Path.of("/"), "umount -l '" + mount + "'");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
