package io.troupe.bench.report;

import java.io.Console;

/** Shows a benchmark's progress on one terminal line. Prints nothing without a terminal. */
final class BenchProgressLine {
  private static final boolean SHOWN = onTerminal();

  private BenchProgressLine() {}

  // Since JDK 25, System.console() is null without a terminal.
  @SuppressWarnings("SystemConsoleNull")
  private static boolean onTerminal() {
    Console console = System.console();
    return console != null && console.isTerminal();
  }

  static void show(String title, int round, int rounds, String work) {
    String which = round < 0 ? "warming up" : "round " + (round + 1) + " of " + rounds;
    show(title + ": " + which + ", " + work);
  }

  static void show(String what) {
    if (SHOWN) {
      System.err.print("\r\033[K" + what);
    }
  }

  static void clear() {
    if (SHOWN) {
      System.err.print("\r\033[K");
    }
  }
}
