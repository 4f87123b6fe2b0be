package io.troupe.node.cli;

/** Numbers as people say them. */
final class Words {
  private Words() {}

  /** 1 set, 2 sets. */
  static String count(long number, String one) {
    return number + " " + one + (number == 1 ? "" : "s");
  }
}
