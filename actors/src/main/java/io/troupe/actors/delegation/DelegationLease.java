package io.troupe.actors.delegation;

import java.util.List;

/**
 * A delegation lease: the period in which a Volume tracks a holder's delegations and waits for its
 * recalls.
 *
 * @param number identifies the lease; delegations held under another number are void
 * @param millis how long delegations may be used, counted from when the request was sent
 * @param recalls recalls that the holder may have missed
 */
public record DelegationLease(long number, int millis, List<DelegationRecall> recalls) {
  public DelegationLease {
    recalls = List.copyOf(recalls);
  }
}
