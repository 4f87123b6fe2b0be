package io.troupe.node.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.fuse.libc.Daemonizer;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.BufferedReader;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * Both sides of {@code troupe mount --background}. A JVM cannot fork, so the parent runs its own
 * command line again, and the child reports its progress on standard output.
 *
 * <p>The child stays in the caller's process group until the volume is mounted: during an
 * automount, the kernel blocks all other process groups at the mount point.
 */
final class BackgroundMount {
  private static final String CHILD_VARIABLE = "TROUPE_BACKGROUND";
  private static final String DETACHED = "DETACHED";
  private static final String READY = "READY";

  /** Without syslog, or after logger has failed, cat keeps the pipe from breaking. */
  private static final String LOGGER =
      "exec >/dev/null 2>&1; [ ! -S /dev/log ] || logger -t troupe-mount; exec cat";

  private final OutputStream toParent;

  private BackgroundMount(OutputStream toParent) {
    this.toParent = toParent;
  }

  /** Starts the child, waits until its mount is usable, and returns the parent's exit status. */
  static int start(List<String> command) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectInput(new File("/dev/null"))
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    builder.environment().put(CHILD_VARIABLE, "1");
    Process child = builder.start();
    boolean detached = false;
    try (BufferedReader output = child.inputReader(UTF_8)) {
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        switch (line) {
          case READY -> {
            return 0;
          }
          case DETACHED -> detached = true;
          default -> System.out.println(line);
        }
      }
    }
    int status = child.waitFor();
    if (status == 1 && !detached) {
      return status; // the child has printed the cause
    }
    throw new CommandFailedException(
        "the mount process exited with status %d; run troupe mount in the foreground to see why"
            .formatted(status));
  }

  static boolean isChild() {
    return System.getenv(CHILD_VARIABLE) != null;
  }

  /** Opens the pipe to the parent a second time, because {@link #detach} replaces descriptor 1. */
  static BackgroundMount ofChild() throws IOException {
    return new BackgroundMount(new FileOutputStream("/proc/self/fd/1", true));
  }

  /** Leaves the caller's session, and sends all further output to syslog. */
  void detach() throws IOException {
    Daemonizer.detach(List.of("/bin/sh", "-c", LOGGER));
    toParent.write((DETACHED + "\n").getBytes(UTF_8));
  }

  /**
   * Makes the parent print these lines and exit with status 0.
   *
   * @throws IOException if the parent was killed; its caller then assumes that nothing is mounted
   */
  void reportReady(String lines) throws IOException {
    try (toParent) {
      toParent.write((lines + READY + "\n").getBytes(UTF_8));
    }
  }
}
