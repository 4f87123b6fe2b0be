package io.troupe.bench.report;

import java.util.List;

/** Prints each result on one line, with its floor and goal. */
public final class ResultPrinter {
  private ResultPrinter() {}

  /** Prints a time, of which less is better. */
  public static void seconds(
      String what, double seconds, String detail, double floor, double goal) {
    print(
        what,
        "%.3f s (%s)".formatted(seconds, detail),
        "floor %s s, goal %s s".formatted(floor, goal),
        seconds <= floor,
        seconds <= goal);
  }

  /** Prints a ratio, of which more is better. */
  public static void ratio(String what, double ratio, String detail, double floor, double goal) {
    print(
        what,
        "%.2f x (%s)".formatted(ratio, detail),
        "floor %s, goal %s".formatted(floor, goal),
        ratio >= floor,
        ratio >= goal);
  }

  /** Prints a ratio, of which less is better. */
  public static void overhead(String what, double ratio, String detail, double floor, double goal) {
    print(
        what,
        "%.3f x (%s)".formatted(ratio, detail),
        "floor %s, goal %s".formatted(floor, goal),
        ratio <= floor,
        ratio <= goal);
  }

  /** Prints a result that the caller has formatted and compared. */
  public static void print(
      String what, String value, String targets, boolean meetsFloor, boolean meetsGoal) {
    System.out.printf(
        "%s: %s; %s: %s%n",
        what,
        value,
        targets,
        meetsGoal ? "goal met" : meetsFloor ? "below the goal" : "BELOW THE FLOOR");
  }

  public static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}
