package io.troupe.node.runtime;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.sharding.ReplicationGroupIdFactory;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import io.troupe.sharding.group.GroupCatchUpStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A node's progress in catching up on the changes that it missed while offline.
 *
 * @param partitions the number of replicated groups in which it lags, including the DIR
 * @param percent the approximate progress in the group that is furthest behind
 */
public record NodeCatchUpStatus(long partitions, int percent) {
  /** Whether a group still counts on the lost node that had this node's address before it. */
  static boolean awaitsReplacement(ClusterView view, NodeId node) {
    Optional<String> address = view.service(node).map(s -> s.record().address());
    return ReplicationGroupCatalogEntry.active(view)
        .map(group -> group.record().members())
        .filter(members -> members.size() > 1) // an only copy cannot be rebuilt
        .flatMap(List::stream)
        .anyMatch(
            member ->
                !member.equals(node)
                    && view.service(member).map(s -> s.record().address()).equals(address));
  }

  /**
   * Computes the status, ignoring volumes that are being removed: their data is not needed, and
   * their other members may be gone.
   */
  static NodeCatchUpStatus of(ClusterView view, NodeId node, List<GroupCatchUpStatus> members) {
    Map<ReplicationGroupId, PartitionRecord> needed = new HashMap<>();
    view.keepers().ifPresent(k -> needed.put(ReplicationGroupIdFactory.DIR, k));
    view.sets()
        .forEach(
            s -> needed.put(ReplicationGroupIdFactory.of(ReplicaSet.log(s.number())), s.keepers()));
    view.volumes().stream()
        .filter(v -> v.state() != VolumeRecord.State.REMOVING)
        .flatMap(v -> v.partitionIds().stream())
        .forEach(p -> needed.put(ReplicationGroupIdFactory.of(p), view.partition(p).orElseThrow()));
    List<GroupCatchUpStatus> lagging =
        members.stream().filter(m -> !m.complete() && needed.containsKey(m.group())).toList();
    Set<ReplicationGroupId> started =
        members.stream().map(GroupCatchUpStatus::group).collect(Collectors.toSet());
    // A member that has not started yet counts as fully behind.
    long unknown =
        needed.entrySet().stream()
            .filter(e -> e.getValue().isReplicated() && e.getValue().members().contains(node))
            .filter(e -> !started.contains(e.getKey()))
            .count();
    int minPercent = lagging.stream().mapToInt(GroupCatchUpStatus::percent).min().orElse(0);
    return new NodeCatchUpStatus(lagging.size() + unknown, unknown > 0 ? 0 : minPercent);
  }
}
