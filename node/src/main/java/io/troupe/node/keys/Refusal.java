package io.troupe.node.keys;

/** Why a login has failed: the message for the log, and what the caller may know. */
final class Refusal extends Exception {
  private static final long serialVersionUID = 1L;

  private final String told;

  Refusal(String told, String logged) {
    super(logged, null, false, false);
    this.told = told;
  }

  /** Both sides hear the same. */
  Refusal(String why) {
    this(why, why);
  }

  String told() {
    return told;
  }
}
