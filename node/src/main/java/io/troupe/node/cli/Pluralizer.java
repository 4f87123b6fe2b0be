package io.troupe.node.cli;

/** Formats a count with its noun. */
final class Pluralizer {
  private Pluralizer() {}

  /** Returns, for example, "1 set" or "2 sets". */
  static String count(long number, String singular) {
    return number + " " + singular + (number == 1 ? "" : "s");
  }
}
