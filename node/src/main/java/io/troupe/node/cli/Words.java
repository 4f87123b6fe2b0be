package io.troupe.node.cli;

/** Formats a count with its noun. */
final class Words {
  private Words() {}

  /** Returns, for example, "1 set" or "2 sets". */
  static String count(long number, String one) {
    return number + " " + one + (number == 1 ? "" : "s");
  }
}
