package io.troupe.actors.lease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import java.time.Instant;

/** Replies and notifications from a Lease entity. */
public sealed interface LeaseReply {
  /**
   * The requester holds the lease.
   *
   * @param epoch increases with each new acquisition; a renewal keeps it
   * @param until the expiry by this node's clock
   */
  record Granted(LeasedResourceId cell, MasterEpoch epoch, Instant until) implements LeaseReply {}

  /** Retry later: another node holds the lease, or this participant is in its quiet period. */
  record Refused(LeasedResourceId cell, String reason, Instant retryAt) implements LeaseReply {}

  /** The lease has ended. The former holder must no longer act under that epoch. */
  record Lost(LeasedResourceId cell, MasterEpoch epoch) implements LeaseReply {}

  /** Asks the holder to finish its work and send {@link LeaseCommand.Release}. */
  record Wanted(LeasedResourceId cell, MasterEpoch epoch) implements LeaseReply {}

  /**
   * The request's view is closed. The participant neither holds the lease nor tries to acquire it.
   *
   * @param newest the newest known view
   */
  record Outdated(LeasedResourceId cell, long newest) implements LeaseReply {}

  /**
   * Confirms that a participant has closed the view.
   *
   * @param node the participant's node
   * @param freeAt when all leases of the view that the participant knows of have expired, by the
   *     requester's clock
   */
  record Closed(LeasedResourceId cell, NodeId node, long view, Instant freeAt)
      implements LeaseReply {}
}
