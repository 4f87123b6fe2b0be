package io.troupe.node.login;

/** The result of verifying a credential with an {@link Authentication}. */
public sealed interface Verdict {
  /** The caller is authenticated as this user. */
  record Proven(String user) implements Verdict {}

  /**
   * The credential is rejected.
   *
   * @param why a one-line reason without secrets, for the log and the caller. For a password it is
   *     only logged, so it may state that the user is unknown
   */
  record Refused(String why) implements Verdict {}

  /** The plug-in does not handle this type of credential. */
  record OtherKind() implements Verdict {}
}
