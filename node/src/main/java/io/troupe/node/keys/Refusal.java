package io.troupe.node.keys;

/**
 * Signals a failed login, with one message for the log and one that is safe to send to the caller.
 */
final class Refusal extends Exception {
  private static final long serialVersionUID = 1L;

  private final String told;

  Refusal(String told, String logged) {
    super(logged, null, false, false);
    this.told = told;
  }

  /** Uses the same message for the log and the caller. */
  Refusal(String why) {
    this(why, why);
  }

  String told() {
    return told;
  }
}
