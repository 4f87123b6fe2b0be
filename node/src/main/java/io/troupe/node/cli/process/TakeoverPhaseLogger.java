package io.troupe.node.cli.process;

import io.troupe.fuse.takeover.MountRestartAttempt;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs how long each phase of a takeover took, and the total since the crash or the remount began.
 */
final class TakeoverPhaseLogger {
  private static final Logger LOG = LoggerFactory.getLogger(TakeoverPhaseLogger.class);

  private final int attempt;
  private final long beginNanos;
  private long lastMillis;

  TakeoverPhaseLogger(Optional<MountRestartAttempt> attempt) throws IOException {
    this.attempt = attempt.map(MountRestartAttempt::number).orElse(1);
    Duration total = attempt.isPresent() ? attempt.get().sinceCrash() : uptime();
    this.beginNanos = System.nanoTime() - total.toNanos();
    // A first attempt begins at the crash, and need not wait for JMX to load.
    this.lastMillis = this.attempt == 1 ? 0 : total.minus(uptime()).toMillis();
  }

  private static Duration uptime() {
    return Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime());
  }

  Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - beginNanos);
  }

  void finished(String phase) {
    long total = elapsed().toMillis();
    LOG.info(
        "event=takeover attempt={} phase={} took={}ms total={}ms",
        attempt,
        phase,
        total - lastMillis,
        total);
    lastMillis = total;
  }
}
