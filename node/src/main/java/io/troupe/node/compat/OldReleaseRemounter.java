package io.troupe.node.compat;

import io.troupe.fuse.libc.MemfdFile;
import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.fuse.takeover.MountSelfAccessGuard;
import io.troupe.fuse.takeover.ProcessInfo;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Remounts the mount of an earlier version, whose process cannot hand over. This tries the command
 * that its supervisor will run, flushes the mount's metadata, and then kills the process.
 */
public final class OldReleaseRemounter {
  private static final String TRIAL_VARIABLE = "TROUPE_TRIAL";
  private static final String ERROR_PREFIX = "troupe: ";
  private static final Duration EXIT_LIMIT = Duration.ofSeconds(10);

  // sh -c SCRIPT troupe-keeper PID DEVICE DIRECTORY COMMAND...
  private static final int NAME_INDEX = 3;
  private static final int COMMAND_INDEX = 7;

  private OldReleaseRemounter() {}

  /** Whether this {@code troupe mount} is only to check its settings and its connection. */
  public static boolean isTrial() {
    return System.getenv(TRIAL_VARIABLE) != null;
  }

  /** Returns the error message if the process is not replaced. */
  public static Optional<String> run(Path mount, MountProcessId mountProcessId, Duration startLimit)
      throws IOException, InterruptedException {
    Optional<ProcessHandle> process =
        ProcessHandle.of(mountProcessId.pid())
            .filter(
                p -> mountProcessId.namespace().equals(MountProcessId.ofThisProcess().namespace()));
    String denied =
        "cannot stop process %d; run this command as the same user and in the same container"
            .formatted(mountProcessId.pid());
    if (process.isEmpty()) {
      return Optional.of(denied);
    }
    Optional<String> failure = check(mount, process.get(), startLimit);
    if (failure.isPresent()) {
      return failure;
    }
    try (FileChannel root = FileChannel.open(mount)) {
      root.force(true);
    }
    if (!process.get().destroyForcibly()) {
      return Optional.of(denied);
    }
    long deadline = System.nanoTime() + EXIT_LIMIT.toNanos();
    do {
      Thread.sleep(50);
      if (!MountProcessId.of(mount).equals(mountProcessId)) {
        return Optional.empty();
      }
    } while (System.nanoTime() - deadline < 0);
    return Optional.of("process " + mountProcessId.pid() + " has not exited");
  }

  private static Optional<String> check(Path mount, ProcessHandle server, Duration startLimit)
      throws IOException, InterruptedException {
    for (ProcessInfo child : server.children().map(ProcessInfo::of).toList()) {
      List<String> words = child.commandLine();
      if (words.indexOf("troupe-keeper") != NAME_INDEX || words.size() <= COMMAND_INDEX) {
        continue;
      }
      int uid = ProcessInfo.of(ProcessHandle.current()).uid();
      // Never run a command that another user has chosen.
      if (child.uid() != uid || ProcessInfo.of(server).uid() != uid) {
        System.err.println(
            ERROR_PREFIX
                + "the mount belongs to another user, so its settings are not checked before the restart");
        return Optional.empty();
      }
      if (Stream.of(child.environment().getOrDefault("PATH", "").split(":", -1))
          .takeWhile(entry -> !entry.equals("/usr/bin") && !entry.equals("/bin"))
          .map(Path::of)
          .filter(Path::isAbsolute)
          .anyMatch(new MountSelfAccessGuard(mount)::contains)) {
        return Optional.of(
            "its PATH leads into the mount, so a process that replaces this older release"
                + " would hang; unmount the volume and mount it again");
      }
      return trial(words.subList(COMMAND_INDEX, words.size()), child, startLimit);
    }
    return Optional.of("its supervisor process is gone; unmount it and mount it again");
  }

  private static Optional<String> trial(
      List<String> command, ProcessInfo supervisor, Duration startLimit)
      throws IOException, InterruptedException {
    try (MemfdFile errors = MemfdFile.of("troupe-trial", new byte[0])) {
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(supervisor.workingDirectory().toFile())
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(errors.path().toFile());
      builder.environment().clear();
      builder.environment().putAll(supervisor.environment());
      builder.environment().remove("TROUPE_INHERITED");
      builder.environment().put(TRIAL_VARIABLE, "1");
      Process trial = builder.start();
      try {
        if (!trial.waitFor(startLimit)) {
          return Optional.of("the new process has not connected in time; check troupe status");
        }
      } finally {
        trial.destroyForcibly();
      }
      String cause =
          Files.readAllLines(errors.path()).reversed().stream()
              .filter(line -> line.startsWith(ERROR_PREFIX))
              .findFirst()
              .map(line -> line.substring(ERROR_PREFIX.length()))
              .orElse("the new process has exited with status " + trial.exitValue());
      // If the command still starts an earlier version, that checks its settings and tries to
      // mount.
      return trial.exitValue() == 0 || cause.contains("is mounted there already")
          ? Optional.empty()
          : Optional.of(cause);
    }
  }
}
