package io.troupe.actors.lease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import java.util.Optional;

/**
 * Messages between the participants of a cell, described in {@code docs/internals/leases.md}. Each
 * may be lost, duplicated, delayed or reordered. Times are microseconds since 1970.
 */
public sealed interface LeaseMessage {
  LeasedResourceId cell();

  /**
   * Paxos phase 1: requests a promise to ignore lower ballots, and the acceptor's last vote.
   *
   * @param view version of the proposer's {@link LeaseGroupMembership}
   * @param began when the round began, by the proposer's clock
   */
  record Prepare(LeasedResourceId cell, long view, PaxosBallot ballot, long began)
      implements LeaseMessage {}

  /**
   * The positive reply to {@link Prepare}.
   *
   * @param vote the acceptor's vote with the highest ballot
   * @param epoch the highest epoch that the acceptor has seen
   */
  record Promise(LeasedResourceId cell, PaxosBallot ballot, Optional<Vote> vote, MasterEpoch epoch)
      implements LeaseMessage {}

  /** A lease, and the ballot in which it was voted for. */
  record Vote(PaxosBallot ballot, Lease lease) {}

  /** Paxos phase 2: requests a vote for a lease. */
  record Accept(LeasedResourceId cell, long view, PaxosBallot ballot, long began, Lease lease)
      implements LeaseMessage {}

  /**
   * The holder's request to extend its lease, for the acceptors that voted for it in that ballot.
   */
  record Renew(LeasedResourceId cell, long view, PaxosBallot ballot, Lease lease)
      implements LeaseMessage {}

  /** A vote for the lease with the given expiry. */
  record Accepted(LeasedResourceId cell, PaxosBallot ballot, long until) implements LeaseMessage {}

  /** Rejection: the acceptor has promised a higher ballot. */
  record Outbid(LeasedResourceId cell, PaxosBallot ballot, PaxosBallot promised)
      implements LeaseMessage {}

  /** Rejection: a majority has granted a lease that has not expired. Nothing was promised. */
  record Held(LeasedResourceId cell, PaxosBallot ballot, Lease lease) implements LeaseMessage {}

  /** Rejection: the acceptor has no record of the vote to renew. */
  record Forgotten(LeasedResourceId cell, PaxosBallot ballot) implements LeaseMessage {}

  /** Rejection: the cell has a newer view, or the view was closed. */
  record WrongView(LeasedResourceId cell, PaxosBallot ballot, long view) implements LeaseMessage {}

  /** A majority has voted for the lease. */
  record Learn(LeasedResourceId cell, long view, Lease lease) implements LeaseMessage {}

  /**
   * The sender has released the lease, and will never act under that epoch again.
   *
   * @param successor the node that gets a head start to acquire it
   */
  record GivenBack(LeasedResourceId cell, long view, MasterEpoch epoch, Optional<NodeId> successor)
      implements LeaseMessage {}
}
