package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.sharding.group.GroupMembershipReconciler;
import java.util.List;

/**
 * Lists the DIR's replica sets as replication groups. A set created while this process runs counts
 * as new: the node cannot have lost its state, so it may bootstrap the set even if its store lost
 * data earlier.
 */
final class ReplicaSetLister {
  /** Later sets have higher numbers. Negative until the first listing. */
  private int newestAtStart = -1;

  private List<ReplicaSet> listed = List.of();
  private List<GroupMembershipReconciler.CatalogEntry> entries = List.of();

  List<GroupMembershipReconciler.CatalogEntry> of(List<ReplicaSet> sets) {
    if (newestAtStart < 0) {
      newestAtStart = sets.stream().mapToInt(ReplicaSet::number).max().orElse(0);
    }
    if (!sets.equals(listed)) {
      entries = entriesOf(sets);
    }
    listed = sets;
    return entries;
  }

  private List<GroupMembershipReconciler.CatalogEntry> entriesOf(List<ReplicaSet> sets) {
    return sets.stream()
        .map(
            s ->
                new GroupMembershipReconciler.CatalogEntry(
                    ReplicaSet.log(s.number()),
                    s.keepers(),
                    s.number() > newestAtStart,
                    s.witnesses()))
        .toList();
  }
}
