package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.lease.LeaseReply;

/** The right of this node's Volume to act for its partition. Used on the Volume's thread. */
interface PartitionLeadership {
  /** Requests or renews the lease. Called at the start and then periodically. */
  void requestLease();

  void onLeaseReply(LeaseReply reply);

  /** Returns the epoch that fences writes based on the current records. */
  Epoch logEpoch();

  /** Returns the epoch in which to serve, or NONE if this node may not serve now. */
  Epoch epoch();

  /**
   * Whether a Volume that started in this epoch may continue. Once this is false, its in-memory
   * state may be stale, because another node may have served.
   */
  boolean isStillValid(Epoch startEpoch);

  /** Whether the local records are current. */
  boolean mayRead();

  boolean mayChange();

  /**
   * Returns whether the partition's replicas accept changes that need space.
   *
   * @param hasLocalSpace whether this node's store does
   */
  DiskSpaceStatus diskSpace(boolean hasLocalSpace);

  /** Returns the size at which a batch accepts no more changes. */
  long maxBatchBytes();

  /**
   * Handles a failed batch with an unknown outcome. Returns true if the Volume may continue;
   * otherwise a new one must start in another epoch.
   */
  boolean survivesFailure();

  /**
   * Asks another member to take over because local records are unreadable. Returns whether one is
   * about to do so, so that the client should retry.
   */
  default boolean requestHandover() {
    return false;
  }

  /** Whether requests that arrive before the Volume serves are stashed instead of refused. */
  boolean stashesEarlyRequests();
}
