package io.troupe.sharding.directory;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.group.GroupStatus;
import io.troupe.sharding.group.Mastership;
import java.time.Instant;

/** A node's right to serve the DIR. */
@FunctionalInterface
public interface DirLeadership {
  /** The permanent leadership of a single-node DIR. */
  DirLeadership UNREPLICATED = () -> new Mastership(new Epoch(1), Instant.MAX);

  /** This node's current epoch and lease. */
  Mastership mastership();

  /** The DIR's membership according to its log. It lists no members unless this node is serving. */
  default GroupStatus group() {
    return GroupStatus.NONE;
  }

  /** Whether the DIR's members accept writes that need space; each reports on its own disk. */
  default boolean hasSpace() {
    return true;
  }

  /** Whether this node is full and about to hand over to one that has space. */
  default boolean isHandingOverForSpace() {
    return false;
  }

  /** Hands over to another member. */
  default void moveTo(NodeId node) {}
}
