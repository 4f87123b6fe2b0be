package io.troupe.node.cli;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.gateway.io.AwakeClock;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Polls and prints the progress of a cluster operation until it is done. Interrupting the poller
 * does not affect the operation.
 */
final class Following {
  private static final long LOOK_MILLIS = 500;

  /**
   * How long transient errors are retried. A membership change can replace the master that reports
   * progress.
   */
  private static final Duration SILENCE = Duration.ofSeconds(30);

  private Following() {}

  /** The progress as display text, and whether the operation is done. */
  record Progress(String text, boolean isDone) {}

  /** Fetches the progress from the cluster. */
  interface Look {
    Progress look() throws InterruptedException;
  }

  static void untilDone(Look look) throws InterruptedException {
    untilDone(System.out, look);
  }

  static void untilDone(PrintStream out, Look look) throws InterruptedException {
    try (AwakeClock clock = AwakeClock.start()) {
      untilDone(out, look, clock);
    }
  }

  private static void untilDone(PrintStream out, Look look, AwakeClock clock)
      throws InterruptedException {
    String before = "";
    long heard = clock.nanos();
    while (true) {
      try {
        Progress now = look.look();
        heard = clock.nanos();
        if (!now.text().equals(before)) {
          before = now.text();
          out.println(before);
        }
        if (now.isDone()) {
          return;
        }
      } catch (FsException e) {
        boolean passes = e.errno() == Errno.EAGAIN || e.errno() == Errno.EIO;
        if (!passes || clock.nanos() - heard > SILENCE.toNanos()) {
          throw e;
        }
      }
      TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
    }
  }
}
