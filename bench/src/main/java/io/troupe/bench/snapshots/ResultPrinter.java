package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.TimedProcess;
import java.util.List;

/** Prints each result on one line, with its floor and goal. */
final class ResultPrinter {
  private ResultPrinter() {}

  /** Prints a time, of which less is better. */
  static void seconds(String what, double seconds, String detail, double floor, double goal) {
    print(
        what,
        "%.3f s (%s)".formatted(seconds, detail),
        "floor %s s, goal %s s".formatted(floor, goal),
        seconds <= floor,
        seconds <= goal);
  }

  /** Prints a ratio, of which more is better. */
  static void ratio(String what, double ratio, String detail, double floor, double goal) {
    print(
        what,
        "%.2f x (%s)".formatted(ratio, detail),
        "floor %s, goal %s".formatted(floor, goal),
        ratio >= floor,
        ratio >= goal);
  }

  /** Prints how much faster than a peer Troupe was. A floor of 0 means none. */
  static void against(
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
    print(
        what,
        value,
        (floor > 0 ? "floor " + floor + ", " : "") + "goal " + goal,
        ratio >= floor,
        ratio >= goal);
  }

  private static void print(
      String what, String value, String targets, boolean meetsFloor, boolean meetsGoal) {
    System.out.printf(
        "%s: %s; %s: %s%n",
        what,
        value,
        targets,
        meetsGoal ? "goal met" : meetsFloor ? "below the goal" : "BELOW THE FLOOR");
  }

  static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}
