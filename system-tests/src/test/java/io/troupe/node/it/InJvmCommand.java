package io.troupe.node.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.node.cli.TroupeCommand;
import io.troupe.node.runtime.ListenPortAvailabilityCheck;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A subcommand that runs on a thread of the test's JVM and looks like a process. A JVM of its own
 * costs seconds of processor time, and the system tests run hundreds of subcommands. With {@code
 * -Pfull} each gets a real process.
 */
final class InJvmCommand extends Process {
  /** The subcommands that end by themselves and leave nothing behind in their JVM. */
  private static final Set<String> SUBCOMMANDS =
      Set.of(
          "audit",
          "check",
          "chvol",
          "client",
          "code",
          "directory",
          "doctor",
          "du",
          "give-up",
          "invite",
          "key",
          "lsvol",
          "mkvol",
          "osd",
          "partition",
          "plugins",
          "quota",
          "replicas",
          "rmvol",
          "share",
          "snapshot",
          "status",
          "trash");

  private static final Pattern PORT_OPTION = Pattern.compile(" --port[ =](\\d+)");

  /** The command on whose behalf a thread runs. */
  private static final InheritableThreadLocal<@Nullable InJvmCommand> CURRENT =
      new InheritableThreadLocal<>();

  static {
    System.setOut(new PrintStream(new OutputRouter(System.out), true, UTF_8));
    System.setErr(new PrintStream(new OutputRouter(System.err), true, UTF_8));
  }

  /** Sends what a command's threads print to that command's output. */
  private static final class OutputRouter extends OutputStream {
    private final PrintStream original;

    OutputRouter(PrintStream original) {
      this.original = original;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      InJvmCommand command = CURRENT.get();
      if (command == null || !command.output.add(bytes, offset, length)) {
        original.write(bytes, offset, length);
      }
    }
  }

  /** The group that the command's threads inherit. */
  private final class CommandThreadGroup extends ThreadGroup {
    CommandThreadGroup() {
      super("in-jvm-command");
    }

    @Override
    public void uncaughtException(Thread dead, Throwable why) {
      onUncaughtException(dead, why);
    }
  }

  private final CapturedOutput output = new CapturedOutput();
  private final Thread thread;
  private final boolean isNode;
  private final List<String> args;
  private final AtomicBoolean isStopping = new AtomicBoolean();
  private volatile int status = 1;
  private volatile boolean hadFatalError;

  private InJvmCommand(List<String> args) {
    this.args = args;
    isNode = args.getFirst().equals("node");
    thread =
        Thread.ofPlatform()
            .group(new CommandThreadGroup())
            .daemon()
            .name(args.getFirst())
            .unstarted(this::run);
  }

  static boolean canRun(List<String> args) {
    return !TestSizeSelector.isFull()
        && (SUBCOMMANDS.contains(args.getFirst()) || String.join(" ", args).startsWith("s3 key "))
        && !args.contains("--follow");
  }

  static Process start(List<String> args) {
    InJvmCommand command = new InJvmCommand(args);
    command.thread.start();
    return command;
  }

  private void run() {
    CURRENT.set(this);
    try {
      status = isNode ? runNode() : TroupeCommand.run(args.toArray(String[]::new));
    } catch (IOException | RuntimeException | Error e) {
      onUncaughtException(thread, e);
    } finally {
      output.end();
    }
  }

  /** With a stream directory of its own, no other client of this JVM calls its OSD directly. */
  private int runNode() throws IOException {
    Path streams = Files.createTempDirectory(Path.of("/dev/shm"), "test-node");
    try {
      String[] all =
          Stream.concat(args.stream(), Stream.of("-Dtroupe.stream.directory=" + streams))
              .toArray(String[]::new);
      return TroupeCommand.run(all);
    } finally {
      ShellRunner.run(streams.getRoot(), "rm -rf '" + streams + "'");
    }
  }

  /** As in a process, a thread's death is logged, and an Error ends the command with status 1. */
  private void onUncaughtException(Thread dead, Throwable why) {
    LoggerFactory.getLogger(InJvmCommand.class).error("thread={} event=ended", dead.getName(), why);
    if (why instanceof Error) {
      hadFatalError = true;
      destroy();
    }
  }

  /**
   * Waits until the port of a stopped node is free, as it is after the exit of a process. A child
   * that any test is starting holds a copy of all descriptors of this JVM. It closes them in order,
   * and blocks at a file in a stalled mount for as long as that stall lasts.
   */
  void awaitPortReleased(Duration limit) {
    Matcher port = PORT_OPTION.matcher(String.join(" ", args));
    if (isNode && port.find()) {
      var address =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port.group(1)));
      TestConditionPoller.holds(
          address + " is released", limit, () -> ListenPortAvailabilityCheck.isFree(address));
    }
  }

  @Override
  public InputStream getInputStream() {
    return output;
  }

  @Override
  public InputStream getErrorStream() {
    return InputStream.nullInputStream();
  }

  @Override
  public OutputStream getOutputStream() {
    return OutputStream.nullOutputStream();
  }

  @Override
  public int waitFor() throws InterruptedException {
    thread.join();
    return exitValue();
  }

  @Override
  public int exitValue() {
    if (thread.isAlive()) {
      throw new IllegalThreadStateException("the subcommand is still running");
    }
    return hadFatalError ? 1 : status;
  }

  /**
   * Stops a node gracefully. Other subcommands end by themselves: an interrupt would keep them from
   * stopping their actor system.
   */
  @Override
  public void destroy() {
    if (isNode && isStopping.compareAndSet(false, true)) {
      thread.interrupt();
    }
  }

  @Override
  public long pid() {
    return ProcessHandle.current().pid();
  }

  @Override
  public Stream<ProcessHandle> descendants() {
    return Stream.empty();
  }
}
