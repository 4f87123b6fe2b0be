package io.troupe.node.cli.output;

/** Formats a count with its noun. */
public final class Pluralizer {
  private Pluralizer() {}

  /** Returns, for example, "1 set" or "2 sets". */
  public static String count(long number, String singular) {
    return number + " " + singular + (number == 1 ? "" : "s");
  }
}
