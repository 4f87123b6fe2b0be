package io.troupe.actors.delegation;

import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;

/**
 * A delegation lease: the period in which a Volume tracks a holder's delegations and waits for its
 * recalls.
 *
 * @param number identifies the lease; delegations held under another number are void
 * @param millis how long delegations may be used, counted from when the request was sent
 * @param recalls recalls that the holder may have missed
 * @param origin the number of the first lease that this one continues without a gap, across
 *     restarts of the Volume; 0 if an older MRC granted either of them
 */
public record DelegationLease(
    long number, int millis, List<DelegationRecall> recalls, @AddedInLaterRelease long origin) {
  public DelegationLease {
    recalls = List.copyOf(recalls);
  }

  /** The value that a holder keeps, to ask a later lease whether it {@link #continues} this one. */
  public long continuityToken() {
    return origin == 0 ? number : origin;
  }

  /** Whether a restarted Volume waits for the holder to give back all delegations. */
  public boolean recallsAll() {
    return recalls.stream().anyMatch(r -> r.cause() == DelegationRecall.Cause.ALL);
  }

  /**
   * Whether other clients have been kept from the holder's files since an earlier lease. A recall
   * of everything alone does not prove that: the earlier lease may have expired, and the restarted
   * Volume may continue a later one whose reply was lost. Without an origin, it is the only
   * evidence.
   *
   * @param token the earlier lease's {@link #continuityToken}, or 0 if there was none
   */
  public boolean continues(long token) {
    return token != 0 && (token == number || (origin == 0 ? recallsAll() : token == origin));
  }
}
