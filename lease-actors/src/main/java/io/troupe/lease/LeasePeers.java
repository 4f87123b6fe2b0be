package io.troupe.lease;

import io.troupe.actors.id.CellId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseBatch;

/** Connects a node's lease actor to other nodes and to the local Lease entities. */
public interface LeasePeers {
  /** Sends a batch, or drops it if the node is unreachable. */
  void send(NodeId to, LeaseBatch batch);

  /** Starts this node's Lease entity of a cell, which opens the cell. */
  void wake(CellId cell);
}
