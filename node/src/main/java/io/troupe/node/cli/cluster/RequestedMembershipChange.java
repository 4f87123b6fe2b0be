package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.id.NodeId;
import java.util.function.Predicate;

/**
 * A requested change of the members or master of a partition or the DIR, with a test for its
 * completion. Nodes are named by UUID, UUID prefix or address.
 */
record RequestedMembershipChange(
    PartitionChange change, Predicate<GroupMembershipStatus> isApplied) {
  static RequestedMembershipChange move(DirectoryView view, String node) {
    NodeId to = PartitionArgument.resolveRunningNode(view, node);
    return new RequestedMembershipChange(
        new PartitionChange.MoveMaster(to), now -> now.master().filter(to::equals).isPresent());
  }

  static RequestedMembershipChange add(DirectoryView view, String node) {
    return new RequestedMembershipChange(
        new PartitionChange.Add(PartitionArgument.resolveRunningNode(view, node)),
        GroupMembershipStatus::isComplete);
  }

  static RequestedMembershipChange remove(DirectoryView view, String node) {
    return new RequestedMembershipChange(
        new PartitionChange.Remove(PartitionArgument.resolveNode(view, node)),
        GroupMembershipStatus::isComplete);
  }

  static RequestedMembershipChange replace(DirectoryView view, String old, String replacement) {
    return new RequestedMembershipChange(
        new PartitionChange.Replace(
            PartitionArgument.resolveLostNode(view, old),
            PartitionArgument.resolveRunningNode(view, replacement)),
        GroupMembershipStatus::isComplete);
  }
}
