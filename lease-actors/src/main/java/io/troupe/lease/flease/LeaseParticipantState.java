package io.troupe.lease.flease;

import io.troupe.actors.id.LeasedResourceId;
import org.jspecify.annotations.Nullable;

/** The state of one lease cell on one node. An idle cell costs little more than its acceptor. */
final class LeaseParticipantState extends TimerWheel.Timer {
  final LeasedResourceId id;
  final LeaseAcceptor acceptor;

  /** Null unless this node has requested the lease since the cell was opened. */
  @Nullable LeaseProposer proposer;

  LeaseParticipantState(LeasedResourceId id, LeaseAcceptor acceptor) {
    this.id = id;
    this.acceptor = acceptor;
  }
}
