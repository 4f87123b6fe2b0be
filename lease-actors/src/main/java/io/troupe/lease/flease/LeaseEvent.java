package io.troupe.lease.flease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;

/**
 * An event that the lease state machine reports to its own node. Times are in microseconds of the
 * node's clock.
 */
public sealed interface LeaseEvent {
  /**
   * This node has acquired or renewed the lease.
   *
   * @param until the time after which the node must not act
   */
  record Granted(LeasedResourceId cell, MasterEpoch epoch, long until) implements LeaseEvent {}

  /**
   * An acquire request failed. A request with automatic renewal stays active, and may be granted
   * later.
   */
  record Refused(LeasedResourceId cell, String reason, long retryAt) implements LeaseEvent {}

  /** The view in which the lease was requested is closed, so the request is not retried. */
  record Outdated(LeasedResourceId cell, long newest) implements LeaseEvent {}

  /** The lease has ended, or its view was closed. */
  record Lost(LeasedResourceId cell, MasterEpoch epoch) implements LeaseEvent {}

  /**
   * A message arrived for a cell that is not open here; the node should call {@link
   * LeaseStateMachine#open}.
   */
  record Unopened(LeasedResourceId cell) implements LeaseEvent {}

  /**
   * This node's clock was set back by more than the drift allows. The node has dropped its promises
   * and votes, and observes the mute period.
   */
  record ClockSetBack(long micros) implements LeaseEvent {}

  /**
   * The given node's clock and the local clock differ by more than twice the drift bound, so leases
   * are unsafe.
   */
  record ClockSkew(NodeId node, long micros) implements LeaseEvent {}
}
