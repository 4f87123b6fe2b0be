package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.id.NodeId;
import java.util.function.Predicate;

/**
 * A requested change of the members or master of a partition or the DIR, with a test for its
 * completion. Nodes are named by UUID, UUID prefix or address.
 */
record RequestedGroupChange(PartitionChange change, Predicate<MembershipStatus> isApplied) {
  static RequestedGroupChange move(DirectoryView view, String node) {
    NodeId to = PartitionName.resolveRunningNode(view, node);
    return new RequestedGroupChange(
        new PartitionChange.MoveMaster(to), now -> now.master().filter(to::equals).isPresent());
  }

  static RequestedGroupChange add(DirectoryView view, String node) {
    return new RequestedGroupChange(
        new PartitionChange.Add(PartitionName.resolveRunningNode(view, node)),
        MembershipStatus::isComplete);
  }

  static RequestedGroupChange remove(DirectoryView view, String node) {
    return new RequestedGroupChange(
        new PartitionChange.Remove(PartitionName.resolveNode(view, node)),
        MembershipStatus::isComplete);
  }

  static RequestedGroupChange replace(DirectoryView view, String old, String by) {
    return new RequestedGroupChange(
        new PartitionChange.Replace(
            PartitionName.resolveLostNode(view, old), PartitionName.resolveRunningNode(view, by)),
        MembershipStatus::isComplete);
  }
}
