package io.troupe.mrc.delegation;

import io.troupe.actors.volume.Attempt;

/**
 * Who asks for a change, as far as delegations go.
 *
 * @param holder keeps what it has, and gets what it changes; 0 for nobody
 */
public record Author(long holder, Waits waits) {
  /** Of what the Volume does by itself, or for a client that does not say who it is. */
  public static final Author NOBODY = new Author(0, Waits.FOR_ITS_OWN);

  /** For which recalls the answer waits. */
  public enum Waits {
    /** For those of what it changes. */
    FOR_ITS_OWN,
    /**
     * And for all, where it changes nothing: a failure may show what others have just changed, a
     * success be that of an earlier attempt, whose answer still waits.
     */
    FOR_ANY,
    /** Others wait for this one. */
    FOR_NONE
  }

  /** Of a client. */
  public static Author of(Attempt attempt) {
    return new Author(attempt.holder(), Waits.FOR_ANY);
  }
}
