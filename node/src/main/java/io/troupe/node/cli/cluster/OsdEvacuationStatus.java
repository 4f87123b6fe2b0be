package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.sharding.directory.RepairForecast;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The progress of replacing a drained or removed OSD in its replica sets, and what the sets are
 * waiting for.
 *
 * @param reports the reports of the sets' masters
 */
record OsdEvacuationStatus(
    ClusterPolicies policies,
    ClusterView view,
    List<PartitionStatus> reports,
    CodedSetsReport coding,
    NodeId node) {
  private static final String OFFLINE =
      "it is offline: other OSDs replace it after troupe.osd.replace-after, or"
          + " immediately after troupe osd remove";

  List<ReplicaSet> remainingSets() {
    return view.setsOf(node);
  }

  /** Returns the OSD's registration at the DIR. */
  Optional<NodeRegistration> osd() {
    return view.service(node).map(RegisteredNode::record);
  }

  /** Whether the OSD has left all replica sets, and is known to hold no shards. */
  boolean isDone() {
    return remainingSets().isEmpty() && coding.hasNoShardsOn(node);
  }

  /** Whether the OSD is offline and may still return. */
  boolean isOffline() {
    return !view.isOnline(node) && osd().filter(r -> !r.isGivenUp()).isPresent();
  }

  String text() {
    List<ReplicaSet> left = remainingSets();
    Optional<String> shards = coding.remainingOn(node);
    return left.isEmpty()
        ? shards
            .map(text -> isOffline() && coding.shardBytes(node) > 0 ? text + "; " + OFFLINE : text)
            .orElse("no replica set needs it any more")
        : Pluralizer.count(left.size(), "replica set")
            + " left to move; "
            + describeActivity(left)
            + shards.map(text -> "; " + text).orElse("");
  }

  Map<String, Object> json() {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("node", node.toString());
    all.put("sets", remainingSets().size());
    if (!coding.isEmpty()) {
      all.put("shardBytes", coding.shardBytes(node));
    }
    if (!isDone()) {
      all.put("state", remainingSets().isEmpty() ? text() : describeActivity(remainingSets()));
    }
    osd()
        .ifPresent(
            osd -> {
              osd.onlyHere().ifPresent(bytes -> all.put("onlyHereBytes", bytes));
              osd.filesOnlyHere().ifPresent(files -> all.put("onlyHereFiles", files));
              osd.stays().ifPresent(reason -> all.put("stays", reason));
            });
    return all;
  }

  private String describeActivity(List<ReplicaSet> left) {
    String copied =
        left.stream()
            .filter(s -> !s.keepers().wanted().contains(node))
            .map(this::describeBackfill)
            .collect(ShortList.joining());
    if (!copied.isEmpty()) {
      return copied;
    }
    if (view.sets().stream().anyMatch(s -> !s.keepers().isSettled())) {
      return "other sets are backfilled first";
    }
    if (isOffline()) {
      return OFFLINE;
    }
    Optional<NodeId> offline =
        left.stream()
            .flatMap(s -> s.keepers().members().stream())
            .filter(n -> !n.equals(node) && !view.isOnline(n))
            .findFirst();
    if (offline.isPresent()) {
      return "waiting for offline OSD " + name(offline.get()) + " to return or be replaced";
    }
    List<RepairForecast.Obstacle> obstacles = obstacles(left);
    if (obstacles.size() < left.size()) {
      return "the next set starts in a few seconds";
    }
    return obstacles.stream().allMatch(o -> o.cause() == RepairForecast.Cause.NO_OSD)
        ? "no other OSD has enough free space: add an OSD"
        : SpaceReport.describe(obstacles);
  }

  /** Describes the OSD that is joining a set, and its progress. */
  private String describeBackfill(ReplicaSet set) {
    List<MemberStatus> members =
        reports.stream()
            .filter(p -> ReplicaSet.ofLog(p.partition()) == set.number())
            .flatMap(p -> p.members().stream())
            .toList();
    return set.keepers().wanted().stream()
        .filter(
            n ->
                !set.keepers().members().contains(n)
                    || members.stream().anyMatch(m -> m.node().equals(n) && !m.isWhole()))
        .findFirst()
        .map(
            to ->
                "copying set %d to %s: %d %%"
                    .formatted(
                        set.number(),
                        name(to),
                        members.stream()
                            .filter(m -> m.node().equals(to))
                            .mapToInt(MemberStatus::percent)
                            .findFirst()
                            .orElse(0)))
        .orElse("set %d has its new replica and is removing the old one".formatted(set.number()));
  }

  private List<RepairForecast.Obstacle> obstacles(List<ReplicaSet> sets) {
    RepairForecast forecast = new RepairForecast(view, policies, reports);
    return view.isOnline(node)
        ? sets.stream()
            .filter(s -> s.storesBlocks(node))
            .flatMap(s -> forecast.obstacleToMove(s, node).stream())
            .toList()
        : forecast.afterLossOf(node::equals);
  }

  private String name(NodeId other) {
    return view.service(other).map(s -> s.record().address()).orElse(other.toString());
  }
}
