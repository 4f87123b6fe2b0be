package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.id.NodeId;
import java.util.function.Predicate;

/**
 * A requested change of the members or master of a partition or the DIR, with a test for its
 * completion. Nodes are named by UUID, UUID prefix or address.
 */
record RequestedMembershipChange(
    PartitionChange change, Predicate<GroupMembershipStatus> isApplied) {
  static RequestedMembershipChange move(ClusterView view, String node) {
    NodeId to = PartitionArgument.resolveRunningNode(view, node);
    return new RequestedMembershipChange(
        new PartitionChange.MoveMaster(to), now -> now.master().filter(to::equals).isPresent());
  }

  static RequestedMembershipChange add(ClusterView view, String node) {
    return new RequestedMembershipChange(
        new PartitionChange.Add(PartitionArgument.resolveRunningNode(view, node)),
        GroupMembershipStatus::isComplete);
  }

  static RequestedMembershipChange remove(ClusterView view, String node) {
    return new RequestedMembershipChange(
        new PartitionChange.Remove(PartitionArgument.resolveNode(view, node)),
        GroupMembershipStatus::isComplete);
  }

  static RequestedMembershipChange replace(ClusterView view, String old, String replacement) {
    return new RequestedMembershipChange(
        new PartitionChange.Replace(
            PartitionArgument.resolveLostNode(view, old),
            PartitionArgument.resolveRunningNode(view, replacement)),
        GroupMembershipStatus::isComplete);
  }
}
