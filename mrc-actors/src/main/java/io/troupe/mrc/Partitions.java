package io.troupe.mrc;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.volume.StoreRecords;
import io.troupe.mrc.volume.VolumeEntity;
import io.troupe.sharding.Entities;
import io.troupe.sharding.group.Doubtful;
import io.troupe.sharding.group.Group;
import io.troupe.sharding.group.Memberships;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The partitions of volumes as groups of nodes that keep them. */
record Partitions(NodeId self, Entities entities, PartitionGroups joined, LsmStores stores)
    implements Memberships.Content {
  @Override
  public Doubtful.Kind kind() {
    return Doubtful.Kind.PARTITIONS;
  }

  @Override
  public Collection<PartitionId> known() {
    return joined.all();
  }

  @Override
  public List<Memberships.Listed> listed(DirectoryView view) {
    return view.volumes().stream()
        .flatMap(
            v ->
                v.partitionIds().stream()
                    .map(
                        p ->
                            new Memberships.Listed(
                                p,
                                v.partition(p.number()).orElseThrow(),
                                v.state() == VolumeRecord.State.CREATING)))
        .toList();
  }

  @Override
  public GroupRanges ranges(PartitionId partition) {
    return PartitionRanges.of(partition);
  }

  /** Where that cannot be read something is there, and the other partitions are looked at, too. */
  @Override
  public boolean isRemoved(PartitionId partition) {
    try {
      StoreRecords records = new StoreRecords(stores.store(), partition);
      return !new Namespace(partition, records).isInitialized();
    } catch (StoreException e) {
      return false;
    }
  }

  @Override
  public CompletionStage<?> close(PartitionId partition) {
    joined.close(partition);
    changed(partition); // the Volume notices that it has ended
    return stores.settled();
  }

  @Override
  public void joined(PartitionId partition, Group group) {
    joined.put(partition, group);
  }

  /**
   * Said again: the first time it may be the Volume of an epoch before that hears it, which ends
   * then, and what comes while it does is lost.
   */
  @Override
  public void changed(PartitionId partition) {
    entities.tell(self, partition, new VolumeEntity.Begin());
  }

  @Override
  public void left(PartitionId partition) {
    joined.remove(partition);
  }
}
