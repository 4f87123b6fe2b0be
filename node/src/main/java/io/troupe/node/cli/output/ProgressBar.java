package io.troupe.node.cli.output;

import io.troupe.backup.Progress;
import java.io.Console;
import java.io.PrintStream;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Shows the progress of an operation that takes longer than two seconds, on standard error: as a
 * bar on a terminal, and otherwise as a line every minute.
 */
public final class ProgressBar implements AutoCloseable {
  private static final int WIDTH = 24;
  private static final long FIRST_DELAY_MILLIS = 2_000;
  private static final long TERMINAL_MILLIS = 500;
  private static final long LOG_MILLIS = 60_000;
  private static final String ERASE_LINE = "\r\033[K";
  private final Progress progress = new Progress();
  private final boolean isTerminal =
      Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final PrintStream err = System.err;
  private boolean isShown;

  private ProgressBar() {}

  /**
   * Starts the display.
   *
   * @param item what {@link Progress#files} counts, such as "file"
   */
  public static ProgressBar start(String activity, String item, boolean isSilent) {
    ProgressBar bar = new ProgressBar();
    if (!isSilent) {
      Thread.ofPlatform()
          .daemon()
          .name("progress")
          .start(() -> bar.showUntilClosed(activity, item));
    }
    return bar;
  }

  public Progress progress() {
    return progress;
  }

  private void showUntilClosed(String activity, String item) {
    try {
      for (long delay = isTerminal ? FIRST_DELAY_MILLIS : LOG_MILLIS;
          !closed.await(delay, TimeUnit.MILLISECONDS);
          delay = isTerminal ? TERMINAL_MILLIS : LOG_MILLIS) {
        show(activity + " " + text(item));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private String text(String item) {
    String counts =
        (progress.files() == 0 ? "" : Pluralizer.count(progress.files(), item) + ", ")
            + ByteSize.format(progress.bytes());
    if (progress.totalBytes() == 0) {
      return counts;
    }
    int filled = (int) Math.min(WIDTH, (double) WIDTH * progress.bytes() / progress.totalBytes());
    return "[%s%s] %s of %s"
        .formatted(
            "#".repeat(filled),
            "-".repeat(WIDTH - filled),
            counts,
            ByteSize.format(progress.totalBytes()));
  }

  private synchronized void show(String line) {
    if (closed.getCount() > 0) {
      err.print(isTerminal ? ERASE_LINE + line : line + System.lineSeparator());
      err.flush();
      isShown = true;
    }
  }

  @Override
  public synchronized void close() {
    closed.countDown();
    if (isShown && isTerminal) {
      err.print(ERASE_LINE);
      err.flush();
    }
  }
}
