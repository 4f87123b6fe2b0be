package io.troupe.sharding.group;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Whether a node may continue a group alone after other nodes are permanently lost. Pure. */
public enum ForcedRecoveryVerdict {
  /** The group still has a majority, or has already been recovered. */
  HAS_QUORUM,
  /** This node has the last replica. */
  RECOVER,
  /** Another node has the last replica. */
  ELSEWHERE,
  /** Several replicas survive. If each could continue alone, there would be several masters. */
  SEVERAL_SURVIVORS,
  /** Only a witness survives, which has no file data. */
  WITNESS_ONLY,
  /** No replica survives. */
  NO_REPLICA;

  /**
   * Decides for one group.
   *
   * @param listed the membership in the catalog
   * @param logged the membership in this node's log; empty unless the node votes in it
   */
  public static ForcedRecoveryVerdict of(
      NodeId self,
      PartitionRecord listed,
      Optional<PartitionRecord> logged,
      List<NodeId> witnesses,
      Set<NodeId> lost) {
    List<NodeId> voters = voters(listed, logged);
    List<NodeId> survivors = voters.stream().filter(n -> !lost.contains(n)).toList();
    if (2 * survivors.size() > voters.size()) {
      return HAS_QUORUM;
    }
    List<NodeId> replicas = survivors.stream().filter(n -> !witnesses.contains(n)).toList();
    if (replicas.isEmpty()) {
      return survivors.isEmpty() ? NO_REPLICA : WITNESS_ONLY;
    }
    if (replicas.size() > 1) {
      return SEVERAL_SURVIVORS;
    }
    if (!replicas.contains(self)) {
      return ELSEWHERE;
    }
    return logged.isPresent() ? RECOVER : NO_REPLICA;
  }

  /** Whether a group has a majority without this node, whose replica may then be outdated. */
  public static boolean continuesWithout(NodeId self, PartitionRecord group, Set<NodeId> lost) {
    long others = group.members().stream().filter(n -> !n.equals(self)).count();
    long lostCount = group.members().stream().filter(lost::contains).count();
    return 2 * (others - lostCount) > group.members().size();
  }

  /** The voters of the newer membership: the catalog and the log can each lag behind the other. */
  public static List<NodeId> voters(PartitionRecord listed, Optional<PartitionRecord> logged) {
    return logged.filter(l -> l.view() >= listed.view()).orElse(listed).members();
  }
}
