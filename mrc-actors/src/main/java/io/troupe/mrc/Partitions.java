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

/** Presents the partitions of all volumes to {@link Memberships} as replicated groups. */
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

  /** An unreadable partition counts as present, so that the other partitions are still checked. */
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
    changed(partition); // makes the Volume notice that it must stop
    return stores.settled();
  }

  @Override
  public void joined(PartitionId partition, Group group) {
    joined.put(partition, group);
  }

  /**
   * Wakes the Volume. This is repeated, because the first message may reach the Volume of an
   * earlier epoch, which stops and loses the messages that arrive meanwhile.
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
