package io.troupe.node.cli;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.gateway.io.AwakeClock;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Shows how far something is that the cluster does by itself, until it is done. To end that changes
 * nothing.
 */
final class Following {
  private static final long LOOK_MILLIS = 500;

  /** While members change, who could tell may be about to change, too. */
  private static final Duration SILENCE = Duration.ofSeconds(30);

  private Following() {}

  /** How far it is, for people. */
  record Progress(String text, boolean isDone) {}

  /** Asks the cluster. */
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
