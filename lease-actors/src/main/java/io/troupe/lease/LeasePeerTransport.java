package io.troupe.lease;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseMessageBatch;
import java.util.List;

/** Connects a node's lease actor to other nodes and to the local Lease entities. */
public interface LeasePeerTransport {
  /** Sends a batch, or drops it if the node is unreachable. */
  void send(NodeId to, LeaseMessageBatch batch);

  /** Starts this node's Lease entity of a cell, which opens the cell. */
  void wake(LeasedResourceId cell);

  /** How far the farthest of these nodes is from this one. */
  default NetworkDistance distanceTo(List<NodeId> nodes) {
    return NetworkDistance.LOCAL;
  }
}
