package io.troupe.mrc;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.read.LsmMetadataReader;
import io.troupe.mrc.volume.VolumeEntity;
import io.troupe.sharding.Entities;
import io.troupe.sharding.group.DamagedGroupMemberTracker;
import io.troupe.sharding.group.GroupMembershipReconciler;
import io.troupe.sharding.group.ReplicationGroupHandle;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Presents the partitions of all volumes to {@link GroupMembershipReconciler} as replicated groups.
 */
record PartitionMembershipAdapter(
    NodeId self, Entities entities, PartitionReplicationGroups joined, LsmStores stores)
    implements GroupMembershipReconciler.GroupAdapter {
  @Override
  public DamagedGroupMemberTracker.Kind kind() {
    return DamagedGroupMemberTracker.Kind.PARTITIONS;
  }

  @Override
  public Collection<PartitionId> localGroups() {
    return joined.all();
  }

  @Override
  public List<GroupMembershipReconciler.CatalogEntry> catalogGroups(ClusterView view) {
    return view.volumes().stream()
        .flatMap(
            v ->
                v.partitionIds().stream()
                    .map(
                        p ->
                            new GroupMembershipReconciler.CatalogEntry(
                                p,
                                v.partition(p.number()).orElseThrow(),
                                v.state() == VolumeRecord.State.CREATING,
                                List.of())))
        .toList();
  }

  @Override
  public GroupRanges ranges(PartitionId partition) {
    return PartitionKeyRanges.of(partition);
  }

  /** An unreadable partition counts as present, so that the other partitions are still checked. */
  @Override
  public boolean isRemoved(PartitionId partition) {
    try {
      LsmMetadataReader records = new LsmMetadataReader(stores.store(), partition);
      return !new NamespaceReader(partition, records).isInitialized();
    } catch (StoreException e) {
      return false;
    }
  }

  @Override
  public CompletionStage<?> stopUnloggedWrites(PartitionId partition) {
    joined.close(partition);
    mastershipChanged(partition); // makes the Volume notice that it must stop
    return stores.settled();
  }

  @Override
  public void joined(PartitionId partition, ReplicationGroupHandle group) {
    joined.put(partition, group);
  }

  /**
   * Wakes the Volume. This is repeated, because the first message may reach the Volume of an
   * earlier epoch, which stops and loses the messages that arrive meanwhile.
   */
  @Override
  public void mastershipChanged(PartitionId partition) {
    entities.tell(self, partition, new VolumeEntity.Begin());
  }

  @Override
  public void left(PartitionId partition) {
    joined.remove(partition);
  }
}
