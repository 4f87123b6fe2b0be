package io.troupe.actors.quota;

/**
 * The first partition's reply to a partition that requests more quota.
 *
 * @param total the cumulative amount lent to that partition
 */
public record QuotaGrantReply(Amount total, Verdict verdict) {
  /** Whether the loan covers the request. */
  public enum Verdict {
    GIVEN,
    /** Retry later: vouchers or allowances hold quota that may be returned. */
    NOT_YET,
    REFUSED,
    /** A partition has not answered. */
    UNKNOWN
  }
}
