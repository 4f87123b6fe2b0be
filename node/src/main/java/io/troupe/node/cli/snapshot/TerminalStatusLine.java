package io.troupe.node.cli.snapshot;

import java.io.Console;
import java.util.Optional;
import java.util.Timer;
import java.util.TimerTask;
import java.util.function.Supplier;

/**
 * Shows the progress of work of unknown size on a terminal, once it has taken two seconds. Prints
 * nothing into a pipe or file.
 */
final class TerminalStatusLine implements AutoCloseable {
  private static final long DELAY_MILLIS = 2_000;
  private static final long REFRESH_MILLIS = 250;
  private static final String ERASE_LINE = "\r\033[K";
  private final Timer timer = new Timer("status-line", true);
  private Supplier<String> text;
  private boolean isVisible;
  private boolean isClosed;

  TerminalStatusLine(Supplier<String> text) {
    this.text = text;
    if (Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent()) {
      timer.schedule(
          new TimerTask() {
            @Override
            public void run() {
              draw();
            }
          },
          DELAY_MILLIS,
          REFRESH_MILLIS);
    }
  }

  synchronized void show(Supplier<String> newText) {
    text = newText;
  }

  /** Prints a line to standard output, above the status line. */
  synchronized void println(String line) {
    erase();
    System.out.println(line);
  }

  /** Prints a warning to standard error, above the status line. */
  synchronized void warn(String text) {
    erase();
    System.err.println("troupe: warning: " + text);
  }

  private synchronized void draw() {
    if (!isClosed) {
      System.err.print(ERASE_LINE + text.get());
      isVisible = true;
    }
  }

  private void erase() {
    if (isVisible) {
      System.err.print(ERASE_LINE);
      isVisible = false;
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    timer.cancel();
    erase();
  }
}
