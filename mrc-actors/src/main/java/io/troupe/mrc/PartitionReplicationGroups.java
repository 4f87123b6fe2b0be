package io.troupe.mrc;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.mrc.namespace.PersistenceIds;
import io.troupe.sharding.group.ReplicationGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** The groups of this node's partitions. Thread-safe. */
final class PartitionReplicationGroups {
  /** The groups that have a log, keyed by the partition's text form, as in persistence ids. */
  private final Map<String, ReplicationGroup> groups = new ConcurrentHashMap<>();

  /** Records that the partition has a log, and refuses local writes that would bypass it. */
  void close(PartitionId partition) {
    groups.put(partition.toString(), ReplicationGroup.ABSENT);
  }

  void put(PartitionId partition, ReplicationGroup group) {
    groups.put(partition.toString(), group);
  }

  /** Forgets a partition that this node has left. */
  void remove(PartitionId partition) {
    groups.remove(partition.toString());
  }

  /** Returns this node's partitions that have a log. */
  List<PartitionId> all() {
    return groups.keySet().stream().map(PartitionId::of).toList();
  }

  /**
   * Follows a partition's group as this node joins and leaves it.
   *
   * @param isReplicated according to the catalog, which a local log overrides
   */
  Supplier<ReplicationGroup> follow(PartitionId partition, boolean isReplicated) {
    String key = partition.toString();
    ReplicationGroup withoutLog = isReplicated ? ReplicationGroup.ABSENT : ReplicationGroup.SOLE;
    return () -> groups.getOrDefault(key, withoutLog);
  }

  /** Returns the route of an entity's writes, or empty if they go directly to the local store. */
  Optional<CommitRoute> routeOf(String persistenceId) {
    return groups
        .getOrDefault(PersistenceIds.partitionOf(persistenceId), ReplicationGroup.SOLE)
        .commitRoute();
  }
}
