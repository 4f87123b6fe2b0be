package io.troupe.node.login;

/** What an {@link Authentication} makes of a proof. */
public sealed interface Verdict {
  /** The caller is that user. */
  record Proven(String user) implements Verdict {}

  /**
   * The proof does not count.
   *
   * @param why a line without secrets, for the log and for the caller. Who has tried a password is
   *     not told it, so it may say that the user is unknown
   */
  record Refused(String why) implements Verdict {}

  /** The plug-in takes no proofs of that kind. */
  record OtherKind() implements Verdict {}
}
