package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The DIR, a partition or a replica set, as the catalog lists it.
 *
 * @param name the name used in messages
 * @param role the role that its members need
 * @param log the id of its log; empty for the DIR
 */
public record ReplicationGroupCatalogEntry(
    String name,
    Role role,
    Optional<PartitionId> log,
    PartitionRecord record,
    List<NodeId> witnesses) {
  /** The DIR comes first, if it is replicated. */
  public static List<ReplicationGroupCatalogEntry> all(ClusterView view) {
    return all(view.keepers(), view.volumes(), view.sets());
  }

  static List<ReplicationGroupCatalogEntry> all(
      Optional<PartitionRecord> dir, List<RegisteredVolume> volumes, List<ReplicaSet> sets) {
    List<ReplicationGroupCatalogEntry> all = new ArrayList<>();
    dir.ifPresent(
        k ->
            all.add(
                new ReplicationGroupCatalogEntry("DIR", Role.DIR, Optional.empty(), k, List.of())));
    for (RegisteredVolume volume : volumes) {
      for (PartitionId id : volume.partitionIds()) {
        all.add(
            new ReplicationGroupCatalogEntry(
                "partition " + volume.name() + "/" + id.number(),
                Role.MRC,
                Optional.of(id),
                volume.partitions().get(id.number()),
                List.of()));
      }
    }
    sets.stream()
        .sorted(Comparator.comparingInt(ReplicaSet::number))
        .forEach(
            set ->
                all.add(
                    new ReplicationGroupCatalogEntry(
                        "replica set " + set.number(),
                        Role.OSD,
                        Optional.of(ReplicaSet.log(set.number())),
                        set.keepers(),
                        set.witnesses())));
    return all;
  }

  /** All groups except the partitions of volumes that are being created or removed. */
  public static Stream<ReplicationGroupCatalogEntry> active(ClusterView view) {
    return all(
        view.keepers(),
        view.volumes().stream().filter(v -> v.state() == VolumeRecord.State.ACTIVE).toList(),
        view.sets())
        .stream();
  }

  /** Whether a majority of its voters is online. */
  public boolean hasQuorum(ClusterView view) {
    return record.spare(view::isOnline) >= 0;
  }
}
