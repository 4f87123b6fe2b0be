package io.troupe.node.keys;

/**
 * Signals a failed login, with one message for the log and one that is safe to send to the caller.
 */
final class LoginRefusedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String clientMessage;

  LoginRefusedException(String clientMessage, String logMessage) {
    super(logMessage, null, false, false);
    this.clientMessage = clientMessage;
  }

  /** Uses the same message for the log and the caller. */
  LoginRefusedException(String reason) {
    this(reason, reason);
  }

  String clientMessage() {
    return clientMessage;
  }
}
