package io.troupe.fuse.takeover;

import io.troupe.fuse.libc.MemfdFile;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link StandbyMountProcess} promoted at all times, so that a takeover after a crash does
 * not wait for a JVM to start. Not thread-safe.
 */
final class StandbyMountLauncher {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyMountLauncher.class);

  /** A spare that keeps dying, as on a machine that is out of memory, does more harm than good. */
  private static final int MAX_FAILURES = 3;

  private static final Duration STABLE_AFTER = Duration.ofMinutes(10);

  @FunctionalInterface
  interface Launcher {
    ParentWatchingProcess start() throws IOException;
  }

  private final MemfdFile handover;
  private final Launcher launcher;

  /** Another version may not know how to be a spare. */
  private final ClassPathFingerprint running = ClassPathFingerprint.current();

  private @Nullable ParentWatchingProcess process;
  private long startNanos;
  private int failures;

  StandbyMountLauncher(MemfdFile handover, Launcher launcher) {
    this.handover = handover;
    this.launcher = launcher;
  }

  /** Starts the spare unless it is running. A failure only makes the next takeover slower. */
  void ensureRunning(long supervisorPid) {
    try {
      if (process != null && !process.isAlive()) {
        stop();
        failed("the standby mount process has exited");
      } else if (process == null && failures < MAX_FAILURES && running.isUnchanged()) {
        startNanos = System.nanoTime();
        process = launcher.start();
        StandbyMountProcess.promote(handover, process.pid(), supervisorPid);
      }
    } catch (IOException e) {
      failed(String.valueOf(e.getMessage()));
    }
  }

  private void failed(String cause) {
    failures = System.nanoTime() - startNanos > STABLE_AFTER.toNanos() ? 1 : failures + 1;
    LOG.warn(
        "event=spare-process-missing restarts-left={} cause=\"{}\"",
        MAX_FAILURES - failures,
        cause);
  }

  /** Kills the spare and withdraws its promotion, because its process id may be reused. */
  void stop() throws IOException {
    kill();
    handover.writeLine("");
  }

  /** Kills the spare of a supervisor that has ended. */
  void kill() {
    if (process != null) {
      process.close();
      process = null;
    }
  }
}
