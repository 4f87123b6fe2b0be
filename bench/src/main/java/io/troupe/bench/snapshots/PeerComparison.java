package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.ResultPrinter;

/** Compares a time with that of a peer, which may have been stopped at its time limit. */
final class PeerComparison {
  private PeerComparison() {}

  /** Prints how much faster than a peer Troupe was. A floor of 0 means none. */
  static void print(
      String what,
      double ourSeconds,
      String peer,
      TimedProcess.Outcome theirs,
      double floor,
      double goal) {
    double ratio = theirs.seconds() / ourSeconds;
    String value =
        "%s%.2f x %s (%.3f s against %s%.3f s)"
            .formatted(
                theirs.isComplete() ? "" : "at least ",
                ratio,
                peer,
                ourSeconds,
                theirs.isComplete() ? "" : "more than ",
                theirs.seconds());
    ResultPrinter.print(
        what,
        value,
        (floor > 0 ? "floor " + floor + ", " : "") + "goal " + goal,
        ratio >= floor,
        ratio >= goal);
  }
}
