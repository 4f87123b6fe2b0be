package io.troupe.node.cli.output;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.gateway.rpc.SuspendExcludingClock;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Polls and prints the progress of a cluster operation until it is done. Interrupting the poller
 * does not affect the operation.
 */
public final class CliProgressPoller {
  private static final long POLL_MILLIS = 500;

  /**
   * How long transient errors are retried. A membership change can replace the master that reports
   * progress.
   */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

  private CliProgressPoller() {}

  /** The progress as display text, and whether the operation is done. */
  public record Progress(String text, boolean isDone) {}

  /** Fetches the progress from the cluster. */
  public interface ProgressSource {
    Progress fetch() throws InterruptedException;
  }

  public static void untilDone(ProgressSource progressSource) throws InterruptedException {
    untilDone(System.out, progressSource);
  }

  public static void untilDone(PrintStream out, ProgressSource progressSource)
      throws InterruptedException {
    try (SuspendExcludingClock clock = SuspendExcludingClock.start()) {
      untilDone(out, progressSource, clock);
    }
  }

  private static void untilDone(
      PrintStream out, ProgressSource progressSource, SuspendExcludingClock clock)
      throws InterruptedException {
    String before = "";
    long lastReplyNanos = clock.nanos();
    while (true) {
      try {
        Progress now = progressSource.fetch();
        lastReplyNanos = clock.nanos();
        if (!now.text().equals(before)) {
          before = now.text();
          out.println(before);
        }
        if (now.isDone()) {
          return;
        }
      } catch (FsException e) {
        boolean isTransient = e.errno() == Errno.EAGAIN || e.errno() == Errno.EIO;
        if (!isTransient || clock.nanos() - lastReplyNanos > RETRY_TIMEOUT.toNanos()) {
          throw e;
        }
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
