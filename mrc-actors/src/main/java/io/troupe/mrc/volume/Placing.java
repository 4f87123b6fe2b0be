package io.troupe.mrc.volume;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.PartitionId;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Records;
import io.troupe.mrc.placement.Candidates;
import io.troupe.mrc.placement.FilePlacement;
import io.troupe.mrc.placement.PlacementPolicy;
import io.troupe.mrc.placement.PlacementPolicy.Candidate;
import io.troupe.sharding.Registry;
import java.util.List;

/** Chooses the OSDs of new files from the registry's current view. */
record Placing(PartitionId partition, Records records, Registry registry, PlacementPolicy policy)
    implements FilePlacement {
  @Override
  public Result<XLocSet> place(long inode, int wanted) {
    DirectoryView view = registry.view();
    int replicas =
        wanted > 0
            ? wanted
            : view.volume(partition.volume()).map(v -> v.policy().replicas()).orElse(1);
    List<Candidate> online = Candidates.of(view, replicas);
    return policy.place(NamespaceChange.striping(partition, records), online, inode);
  }
}
