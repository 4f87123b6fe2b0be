package io.troupe.actors.lease;

import io.troupe.actors.id.CellId;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.NodeId;
import java.util.Optional;

/**
 * Messages between the participants of a cell, described in {@code docs/internals/leases.md}. Each
 * may be lost, duplicated, delayed or reordered. Times are microseconds since 1970.
 */
public sealed interface LeaseMessage {
  CellId cell();

  /**
   * Paxos phase 1: requests a promise to ignore lower ballots, and the acceptor's last vote.
   *
   * @param view version of the proposer's {@link CellView}
   * @param began when the round began, by the proposer's clock
   */
  record Prepare(CellId cell, long view, Ballot ballot, long began) implements LeaseMessage {}

  /**
   * The positive reply to {@link Prepare}.
   *
   * @param vote the acceptor's vote with the highest ballot
   * @param epoch the highest epoch that the acceptor has seen
   */
  record Promise(CellId cell, Ballot ballot, Optional<Vote> vote, Epoch epoch)
      implements LeaseMessage {}

  /** A lease, and the ballot in which it was voted for. */
  record Vote(Ballot ballot, Lease lease) {}

  /** Paxos phase 2: requests a vote for a lease. */
  record Accept(CellId cell, long view, Ballot ballot, long began, Lease lease)
      implements LeaseMessage {}

  /**
   * The holder's request to extend its lease, for the acceptors that voted for it in that ballot.
   */
  record Renew(CellId cell, long view, Ballot ballot, Lease lease) implements LeaseMessage {}

  /** A vote for the lease with the given expiry. */
  record Accepted(CellId cell, Ballot ballot, long until) implements LeaseMessage {}

  /** Rejection: the acceptor has promised a higher ballot. */
  record Outbid(CellId cell, Ballot ballot, Ballot promised) implements LeaseMessage {}

  /** Rejection: a majority has granted a lease that has not expired. Nothing was promised. */
  record Held(CellId cell, Ballot ballot, Lease lease) implements LeaseMessage {}

  /** Rejection: the acceptor has no record of the vote to renew. */
  record Forgotten(CellId cell, Ballot ballot) implements LeaseMessage {}

  /** Rejection: the cell has a newer view, or the view was closed. */
  record WrongView(CellId cell, Ballot ballot, long view) implements LeaseMessage {}

  /** A majority has voted for the lease. */
  record Learn(CellId cell, long view, Lease lease) implements LeaseMessage {}

  /**
   * The sender has released the lease, and will never act under that epoch again.
   *
   * @param successor the node that gets a head start to acquire it
   */
  record GivenBack(CellId cell, long view, Epoch epoch, Optional<NodeId> successor)
      implements LeaseMessage {}
}
