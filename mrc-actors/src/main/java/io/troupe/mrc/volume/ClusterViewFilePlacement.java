package io.troupe.mrc.volume;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.PartitionId;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.placement.FilePlacement;
import io.troupe.mrc.placement.PlacementCandidates;
import io.troupe.mrc.placement.PlacementPolicy;
import io.troupe.mrc.placement.PlacementPolicy.Candidate;
import io.troupe.sharding.ClusterViewCache;
import java.util.List;

/** Chooses the OSDs of new files from the registry's current view. */
record ClusterViewFilePlacement(
    PartitionId partition,
    MetadataKeyValueReader records,
    ClusterViewCache dirViewCache,
    PlacementPolicy policy)
    implements FilePlacement {
  @Override
  public Result<ReplicaLocationList> place(long inode, int wanted) {
    DirectoryView view = dirViewCache.view();
    int replicas =
        wanted > 0
            ? wanted
            : view.volume(partition.volume()).map(v -> v.policy().replicas()).orElse(1);
    List<Candidate> online = PlacementCandidates.of(view, replicas);
    return policy.place(NamespaceWriter.striping(partition, records), online, inode);
  }
}
