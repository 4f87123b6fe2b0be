package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.id.NodeId;
import java.util.function.Predicate;

/**
 * A requested change of the members or master of a partition or the DIR, with a test for its
 * completion. Nodes are named by UUID, UUID prefix or address.
 */
record Wish(PartitionChange change, Predicate<KeptBy> isTrue) {
  static Wish move(DirectoryView view, String node) {
    NodeId to = PartitionName.running(view, node);
    return new Wish(
        new PartitionChange.MoveMaster(to), now -> now.master().filter(to::equals).isPresent());
  }

  static Wish add(DirectoryView view, String node) {
    return new Wish(new PartitionChange.Add(PartitionName.running(view, node)), KeptBy::isComplete);
  }

  static Wish remove(DirectoryView view, String node) {
    return new Wish(new PartitionChange.Remove(PartitionName.node(view, node)), KeptBy::isComplete);
  }

  static Wish replace(DirectoryView view, String old, String by) {
    return new Wish(
        new PartitionChange.Replace(PartitionName.lost(view, old), PartitionName.running(view, by)),
        KeptBy::isComplete);
  }
}
