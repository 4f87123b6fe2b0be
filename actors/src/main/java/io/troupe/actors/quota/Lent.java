package io.troupe.actors.quota;

/**
 * What the first partition answers another one that lacks room.
 *
 * @param total all that it has ever lent to that one
 */
public record Lent(Amount total, Verdict verdict) {
  /** Whether that is enough. */
  public enum Verdict {
    GIVEN,
    /** Not now; vouchers or allowances have room that may come back. */
    NOT_YET,
    REFUSED,
    /** A partition has not answered. */
    UNKNOWN
  }
}
