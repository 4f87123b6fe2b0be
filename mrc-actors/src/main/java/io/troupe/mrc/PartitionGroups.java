package io.troupe.mrc;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.mrc.namespace.PersistenceIds;
import io.troupe.sharding.group.GroupCommitRoute;
import io.troupe.sharding.group.Mastership;
import io.troupe.sharding.group.ReplicationGroupHandle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The groups of the replicated partitions that this node is a member of. One map determines both
 * whether an entity may act and where its writes go, so that the two always agree. Thread-safe.
 */
final class PartitionGroups {
  /**
   * Keyed by the partition's text form, as in persistence ids. An empty value means that the
   * partition has a log in which this node does not currently participate.
   */
  private final Map<String, Optional<ReplicationGroupHandle>> groups = new ConcurrentHashMap<>();

  /** Records that the partition has a log, and refuses local writes that would bypass it. */
  void close(PartitionId partition) {
    groups.put(partition.toString(), Optional.empty());
  }

  void put(PartitionId partition, ReplicationGroupHandle group) {
    groups.put(partition.toString(), Optional.of(group));
  }

  /** Forgets a partition that this node has left. */
  void remove(PartitionId partition) {
    groups.remove(partition.toString());
  }

  /** Whether the partition is known to have a log, whatever the catalog says. */
  boolean hasLog(PartitionId partition) {
    return groups.containsKey(partition.toString());
  }

  /** Returns this node's partitions that have a log. */
  List<PartitionId> all() {
    return groups.keySet().stream().map(PartitionId::of).toList();
  }

  private Optional<ReplicationGroupHandle> group(PartitionId partition) {
    return groups.getOrDefault(partition.toString(), Optional.empty());
  }

  /** Returns NONE until the node has joined the group. */
  Mastership mastership(PartitionId partition) {
    return group(partition).map(ReplicationGroupHandle::mastership).orElse(Mastership.NONE);
  }

  void stepDown(PartitionId partition) {
    group(partition).ifPresent(ReplicationGroupHandle::stepDown);
  }

  /**
   * Asks another member to take over because this one lacks records; true if one may do so shortly.
   */
  boolean requestHandover(PartitionId partition) {
    return group(partition).map(ReplicationGroupHandle::tryHandOver).orElse(false);
  }

  /** Whether the group accepts writes that need disk space. */
  boolean hasSpace(PartitionId partition) {
    return group(partition).map(ReplicationGroupHandle::hasSpace).orElse(true);
  }

  /** Whether this member's disk is full and a member with free space is about to take over. */
  boolean willHaveSpace(PartitionId partition) {
    return group(partition).map(ReplicationGroupHandle::isHandingOverForSpace).orElse(false);
  }

  /** Returns the route of an entity's writes, or empty if they go directly to the local store. */
  Optional<CommitRoute> routeOf(String persistenceId) {
    String partition = PersistenceIds.partitionOf(persistenceId);
    Optional<ReplicationGroupHandle> known = groups.get(partition);
    return known == null
        ? Optional.empty()
        : Optional.of(
            known.isPresent()
                ? new GroupCommitRoute(known.get())
                : GroupCommitRoute.closed("this node is not a member of partition " + partition));
  }
}
