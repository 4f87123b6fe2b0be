/**
 * Hosts the members of replication groups. The actors here deliver messages, leases and time to
 * {@link io.troupe.lsm.group.ReplicationGroupMember}, and change a group's membership while it
 * runs. Roles see {@link io.troupe.sharding.group.ReplicationGroup} and {@link
 * io.troupe.sharding.group.GroupLeadershipTerm}, which also cover a sole member without a log.
 *
 * <p>Memberships are numbered log entries; the catalog holds the desired members and follows the
 * log. Each master continues from that state ({@link
 * io.troupe.sharding.group.MembershipChangePlan}), so any node may fail at any time.
 *
 * <p><b>At most one master can commit.</b> This depends only on the log: a majority promises an
 * epoch to one master and rejects older ones. Memberships change by one voter at a time, each after
 * the previous change is committed, so consecutive majorities overlap. Members must remember their
 * promises, so a node that leaves returns as a new member. It leaves only when a membership without
 * it is newer than its own log; until then it may be about to become a voter.
 *
 * <p><b>No master serves stale reads.</b> A master reads locally while it holds the lease of the
 * group's cell. The cell's view is the newest committed membership ({@link
 * io.troupe.sharding.group.MasterElection}). A view starts when a majority of <em>its</em> members
 * has permanently closed all earlier views and their leases have expired. Consecutive majorities
 * overlap, so no majority of the old view remains to grant or renew a lease. Only a master with the
 * current view's lease proposes the next membership, so all still older views were closed before.
 */
@NullMarked
package io.troupe.sharding.group;

import org.jspecify.annotations.NullMarked;
