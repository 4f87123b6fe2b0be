package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state of replacing a lost node. It is derived from the cluster alone, so an interrupted
 * replacement can be resumed. Pure.
 */
record NodeReplacementStatus(ClusterView view, NodeId old, NodeId successor) {
  /** Returns why the replacement cannot start and what to do, or empty if it can start. */
  Optional<String> refusalReason() {
    if (view.isOnline(old)) {
      return Optional.of(
          "node "
              + name(old)
              + " is online; if it has just failed, try again in a few seconds."
              + " To retire a running node, use troupe osd drain");
    }
    if (!view.isOnline(successor)) {
      return Optional.of("node " + name(successor) + " is offline: start it first");
    }
    for (ReplicationGroupCatalogEntry group :
        ReplicationGroupCatalogEntry.active(view)
            .filter(g -> g.record().wanted().contains(old))
            .toList()) {
      if (!group.hasQuorum(view)) {
        if (!isBeyondRecovery(group)) {
          return Optional.of(
              group.name()
                  + " has no quorum: restart its offline members, or see troupe recover --help");
        }
      } else if (!record(successor).has(group.role())) {
        return Optional.of(
            "node %s needs role %s for %s: restart it with that role"
                .formatted(name(successor), group.role().label(), group.name()));
      } else if (group.role() != Role.OSD && group.record().wanted().contains(successor)) {
        return Optional.of(
            "node %s is already a member of %s, which would lose a replica: use another node"
                .formatted(name(successor), group.name()));
      }
    }
    return Optional.empty();
  }

  private boolean isBeyondRecovery(ReplicationGroupCatalogEntry group) {
    return group.record().members().stream()
        .allMatch(n -> n.equals(old) || group.witnesses().contains(n) || isDecommissioned(n));
  }

  private boolean isDecommissioned(NodeId node) {
    return view.service(node).filter(s -> !s.record().isGivenUp()).isEmpty();
  }

  /**
   * Returns the DIR and the partitions whose desired members still include the old node. The DIR
   * reassigns replica sets itself.
   */
  List<ReplicationGroupCatalogEntry> toRequest() {
    return ReplicationGroupCatalogEntry.active(view)
        .filter(g -> g.role() != Role.OSD && g.hasQuorum(view) && g.record().wanted().contains(old))
        .toList();
  }

  /** The groups that are still changing their members. */
  List<ReplicationGroupCatalogEntry> pending() {
    return ReplicationGroupCatalogEntry.active(view)
        .filter(g -> isAffected(g) && obstacle(g).isEmpty())
        .toList();
  }

  /** The groups that cannot finish without the operator, each with the reason. */
  List<String> blocked() {
    return ReplicationGroupCatalogEntry.active(view)
        .filter(this::isAffected)
        .flatMap(g -> obstacle(g).map(reason -> g.name() + " " + reason).stream())
        .toList();
  }

  /** Whether shards of the old node are, or may be, still to be rebuilt without the operator. */
  boolean awaitsShards(CodedSetsReport coding) {
    return !coding.hasNoShardsOn(old) && shardObstacle(coding).isEmpty();
  }

  /** Returns why the shards of the old node cannot all be rebuilt. */
  Optional<String> shardObstacle(CodedSetsReport coding) {
    if (coding.mayNeed(old)) {
      return Optional.of(
          "some coded data has too few shards left to be rebuilt: see troupe status");
    }
    return coding
        .obstacle(old)
        .map(reason -> "the rebuild of shards is blocked: " + reason)
        .or(
            () ->
                coding.unanswered().keySet().stream()
                    .filter(set -> !view.canServe(OsdId.ofSet(set)))
                    .findFirst()
                    .map(set -> "replica set " + set + " cannot rebuild shards without a quorum"));
  }

  private boolean isAffected(ReplicationGroupCatalogEntry group) {
    return group.record().keepers().contains(old)
        || joining(group)
            .anyMatch(n -> n.equals(successor) || (group.role() == Role.OSD && view.isOnline(n)));
  }

  private static Stream<NodeId> joining(ReplicationGroupCatalogEntry group) {
    return group.record().wanted().stream().filter(n -> !group.record().members().contains(n));
  }

  private Optional<String> obstacle(ReplicationGroupCatalogEntry group) {
    if (!group.hasQuorum(view)) {
      return isBeyondRecovery(group) ? Optional.of("has no replica left") : Optional.empty();
    }
    boolean lacksOsd =
        group.role() == Role.OSD
            && group.record().wanted().contains(old)
            && !group.witnesses().contains(old)
            && joining(group).noneMatch(view::isOnline)
            && view.online(Role.OSD).stream()
                .filter(s -> !s.drains())
                .map(s -> s.record().node())
                .allMatch(
                    n -> group.record().members().contains(n) && !group.witnesses().contains(n));
    return lacksOsd ? Optional.of("needs one more OSD") : Optional.empty();
  }

  /** One line with the groups that are left, and the average progress of their new members. */
  String progress(List<PartitionStatus> reports) {
    List<ReplicationGroupCatalogEntry> pending = pending();
    if (pending.isEmpty()) {
      return "no replicas are left to rebuild";
    }
    Set<PartitionId> logs =
        pending.stream().flatMap(g -> g.log().stream()).collect(Collectors.toSet());
    OptionalDouble percent =
        reports.stream()
            .filter(r -> logs.contains(r.partition()))
            .flatMap(r -> r.members().stream())
            .filter(m -> !m.votes())
            .mapToInt(MemberStatus::percent)
            .average();
    return "left: "
        + (pending.getFirst().role() == Role.DIR ? "the DIR, " : "")
        + Pluralizer.count(pending.stream().filter(g -> g.role() == Role.MRC).count(), "partition")
        + ", "
        + Pluralizer.count(
            pending.stream().filter(g -> g.role() == Role.OSD).count(), "replica set")
        + (percent.isPresent() ? "; copying at " + (int) percent.getAsDouble() + " %" : "")
        + (view.isOnline(successor) ? "" : "; waiting for offline node " + name(successor));
  }

  private NodeRegistration record(NodeId node) {
    return view.service(node).orElseThrow().record();
  }

  private String name(NodeId node) {
    return record(node).address();
  }
}
