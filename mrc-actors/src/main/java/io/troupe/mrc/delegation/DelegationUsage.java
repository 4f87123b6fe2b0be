package io.troupe.mrc.delegation;

/**
 * The delegations of one holder in a partition, for an administrator.
 *
 * @param claims the number of inodes in the {@link ExclusiveDelegationTable}
 * @param waiters the requests that wait for the holder
 */
public record DelegationUsage(
    long holder, long silentMillis, int delegations, int claims, int waiters) {
  DelegationUsage plus(DelegationUsage other) {
    return new DelegationUsage(
        holder,
        Math.min(silentMillis, other.silentMillis),
        delegations + other.delegations,
        claims + other.claims,
        waiters + other.waiters);
  }
}
