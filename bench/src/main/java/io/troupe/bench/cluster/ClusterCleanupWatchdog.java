package io.troupe.bench.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Kills all processes in a run's network, and removes the network and the mounts, even if this
 * process is killed. It is a separate process in its own session that waits for EOF on its input.
 */
final class ClusterCleanupWatchdog implements AutoCloseable {
  /** The subdirectory that is deleted too. */
  static final String DISPOSABLE = "disposable";

  private static final long LIMIT_SECONDS = 60;

  /**
   * Its arguments are the prefix of the namespace names, the parent directory of the mounts, and
   * the subdirectory to delete.
   */
  private static final String SCRIPT =
      """
      cat > /dev/null
      cd /
      for space in /run/netns/"$1"*; do
          [ -e "$space" ] || continue
          kill -9 $(ip netns pids "${space##*/}") 2> /dev/null
      done
      # Without -f, a dying FUSE server can wait forever for its own answer to DESTROY.
      tac /proc/self/mounts | while read -r device mount rest; do
          case $mount in "$2"/*) umount -cifl "$mount" ;; esac
      done
      rm -rf --one-file-system "${2:?}/${3:?}"
      for space in /run/netns/"$1"*; do
          [ -e "$space" ] && ip netns del "${space##*/}"
      done
      exit 0
      """;

  private final Process process;

  private ClusterCleanupWatchdog(Process process) {
    this.process = process;
  }

  /**
   * Starts the watchdog.
   *
   * @param prefix the prefix of the names of this run's network namespaces
   * @param mounts the directory that contains all mounts
   */
  static ClusterCleanupWatchdog start(String prefix, Path mounts) throws IOException {
    return new ClusterCleanupWatchdog(
        new ProcessBuilder(
                List.of(
                    "setsid", "sh", "-c", SCRIPT, "sweeper", prefix, mounts.toString(), DISPOSABLE))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start());
  }

  /** Triggers the cleanup and waits for it. */
  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    try {
      if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
        System.err.println("the cleanup has not finished after " + LIMIT_SECONDS + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
