package io.troupe.bench.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Ends every process in the network of a run, and removes the network and the mounts, also when
 * this process is killed: it is a process of its own, in a session of its own, which waits for the
 * end of its input.
 */
final class Sweeper implements AutoCloseable {
  private static final long LIMIT_SECONDS = 60;

  /** Arguments: what the names of the namespaces begin with, and where the mounts are. */
  private static final String SCRIPT =
      """
      cat > /dev/null
      cd /
      for space in /run/netns/"$1"*; do
          [ -e "$space" ] || continue
          kill -9 $(ip netns pids "${space##*/}") 2> /dev/null
      done
      while read -r device mount rest; do
          case $mount in "$2"/*) umount -l "$mount" ;; esac
      done < /proc/self/mounts
      for space in /run/netns/"$1"*; do
          [ -e "$space" ] && ip netns del "${space##*/}"
      done
      exit 0
      """;

  private final Process process;

  private Sweeper(Process process) {
    this.process = process;
  }

  /**
   * Waits from now on.
   *
   * @param prefix of the names of all network namespaces of this run
   * @param mounts the directory below which all mounts are
   */
  static Sweeper begin(String prefix, Path mounts) throws IOException {
    return new Sweeper(
        new ProcessBuilder(
                List.of("setsid", "sh", "-c", SCRIPT, "sweeper", prefix, mounts.toString()))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start());
  }

  /** Returns when everything is gone. */
  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    try {
      if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
        System.err.println("not everything is swept after " + LIMIT_SECONDS + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
