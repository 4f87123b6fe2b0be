package io.troupe.actors.lease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** Requests from the user of a lease to its Lease entity, the node's participant in one cell. */
public sealed interface LeaseCommand {
  /**
   * Tries once to acquire the lease for this node, or renews it if the node holds it. The reply is
   * {@link LeaseReply.Granted} or {@link LeaseReply.Refused}.
   *
   * @param view the cell's membership; a stale view is refused
   * @param duration the lease duration, at most {@code troupe.lease.duration}
   */
  record Acquire(
      LeasedResourceId cell,
      LeaseGroupMembership view,
      Duration duration,
      ActorRef<LeaseReply> replyTo)
      implements LeaseCommand {}

  /**
   * Acquires the lease as soon as it is free and renews it, until {@link Release} or the watcher's
   * termination. The watcher receives {@link LeaseReply.Granted} for every acquisition and renewal,
   * {@link LeaseReply.Lost} and {@link LeaseReply.Wanted}. It receives {@link LeaseReply.Refused}
   * at most once, if another node currently holds the lease. A later request replaces the watcher.
   */
  record Hold(
      LeasedResourceId cell,
      LeaseGroupMembership view,
      Duration duration,
      ActorRef<LeaseReply> watcher)
      implements LeaseCommand {}

  /**
   * Releases the lease if it still has the given epoch, so that a delayed release cannot end a
   * newer lease. The sender must no longer act under the lease.
   */
  record Release(LeasedResourceId cell, MasterEpoch epoch) implements LeaseCommand {}

  /**
   * Asks the holder to release the lease, by sending {@link LeaseReply.Wanted} to its watcher.
   * Ignored on other nodes.
   *
   * @param successor the preferred next holder
   */
  record HandOver(LeasedResourceId cell, Optional<NodeId> successor) implements LeaseCommand {}

  /**
   * Durably closes a view and all earlier ones: this participant no longer holds or votes for a
   * lease in them. The reply is {@link LeaseReply.Closed}. The next view may begin once the members
   * that have not replied cannot form a majority, and the latest time in the replies has passed.
   */
  record Close(LeasedResourceId cell, long view, ActorRef<LeaseReply> replyTo)
      implements LeaseCommand {}

  /** Messages of the entity to itself; they never leave its node. */
  non-sealed interface Local extends LeaseCommand {}
}
