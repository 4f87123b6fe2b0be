package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.sharding.directory.RepairForecast;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Lists the problems that need an operator's attention, one line each with cause and remedy. */
public final class ClusterHealthWarnings {
  /** A disk is low on space if less than its capacity divided by this number is free. */
  private static final int LOW_SPACE_DIVISOR = 20;

  private final ClusterView view;
  private final Set<PartitionId> served;
  private final ReplicaSetHealth replicaSetHealth;
  private final CodedSetsReport coding;
  private final List<String> lines = new ArrayList<>();

  private ClusterHealthWarnings(
      ClusterView view, List<PartitionStatus> partitions, CodedSetsReport coding) {
    this.coding = coding;
    this.view = view;
    this.replicaSetHealth = ReplicaSetHealth.of(view, partitions, coding);
    this.served = partitions.stream().map(PartitionStatus::partition).collect(Collectors.toSet());
  }

  /** Returns the warnings about a cluster without erasure codes and policies. */
  public static List<String> of(ClusterView view, List<PartitionStatus> partitions) {
    return of(view, ClusterPolicies.NONE, partitions, CodedSetsReport.EMPTY);
  }

  public static List<String> of(
      ClusterView view,
      ClusterPolicies policies,
      List<PartitionStatus> partitions,
      CodedSetsReport coding) {
    return of(view, new RepairForecast(view, policies, partitions), partitions, coding);
  }

  static List<String> of(
      ClusterView view,
      RepairForecast forecast,
      List<PartitionStatus> partitions,
      CodedSetsReport coding) {
    ClusterHealthWarnings c = new ClusterHealthWarnings(view, partitions, coding);
    view.services().forEach(c::node);
    c.lines.addAll(BrokenLinkWarnings.of(view));
    view.volumes().stream().filter(v -> v.state() == VolumeRecord.State.ACTIVE).forEach(c::volume);
    c.sets(forecast);
    c.lines.addAll(new CodingWarnings(view, coding).lines());
    c.lostQuorums();
    return List.copyOf(c.lines);
  }

  private void node(RegisteredNode s) {
    NodeRegistration r = s.record();
    if (!s.online() || r.isGivenUp()) {
      offline(r);
      return;
    }
    if (s.clockAheadSeconds() != 0) {
      lines.add(
          "the clock of node %s is %d s %s: run NTP on all nodes"
              .formatted(
                  r.address(),
                  Math.abs(s.clockAheadSeconds()),
                  s.clockAheadSeconds() > 0 ? "ahead" : "behind"));
    }
    r.storageFault()
        .ifPresent(fault -> lines.add("node " + r.address() + " cannot keep replicas: " + fault));
    if (r.damagedObjects() > 0) {
      lines.add(
          ("%d damaged objects are on node %s; its log names the files (event=damaged-file):"
                  + " restore or delete them")
              .formatted(r.damagedObjects(), r.address()));
    }
    if (r.has(Role.OSD) || r.has(Role.MRC)) {
      if (r.freeBytes() == 0) {
        lines.add(
            "node %s accepts no new data: its disk is nearly full; delete files or add a node"
                .formatted(r.address()));
      } else if (isLowOnSpace(r)) {
        lines.add(
            "node %s is low on disk space: %s of %s are free"
                .formatted(
                    r.address(),
                    ByteSize.format(r.freeBytes()),
                    ByteSize.format(r.capacityBytes())));
      }
    }
  }

  private static boolean isMetadataMember(ClusterView view, NodeRegistration r) {
    return ReplicationGroupCatalogEntry.active(view)
        .anyMatch(
            g ->
                g.role() != Role.OSD
                    && g.record().isReplicated()
                    && g.record().keepers().contains(r.node()));
  }

  /** Returns the command that gives up a lost node. */
  static String removalCommand(ClusterView view, NodeRegistration r) {
    if (isMetadataMember(view, r)) {
      return "troupe node replace %s NEW".formatted(r.node());
    }
    return (r.roles().equals(List.of(Role.OSD)) ? "troupe osd remove " : "troupe decommission ")
        + r.node();
  }

  private void offline(NodeRegistration r) {
    if (r.isGivenUp()) {
      if (isMetadataMember(view, r)) {
        lines.add(
            "node %s was decommissioned but is still a member: %s"
                .formatted(r.address(), removalCommand(view, r)));
      }
    } else if (replicaSetHealth.unavailableSetsOf(r.node()) > 0 || coding.mayNeed(r.node())) {
      lines.add("node %s is offline, and data is unavailable: restart it".formatted(r.address()));
    } else if (!view.isInMaintenance(r.node()) || OsdTableRow.mayHaveUnreplicatedFiles(view, r)) {
      lines.add(
          "node %s is offline%s; if it is permanently lost: %s"
              .formatted(
                  r.address(),
                  OsdTableRow.mayHaveUnreplicatedFiles(view, r)
                      ? ", and its unreplicated files are unavailable"
                      : "",
                  removalCommand(view, r)));
    }
  }

  /** Points to the forced recovery of groups without a quorum that have a replica online. */
  private void lostQuorums() {
    String survivors =
        ReplicationGroupCatalogEntry.active(view)
            .filter(g -> g.role() != Role.DIR && !g.hasQuorum(view))
            .flatMap(
                g ->
                    g.record().members().stream()
                        .filter(n -> view.isOnline(n) && !g.witnesses().contains(n)))
            .distinct()
            .map(this::name)
            .collect(Collectors.joining(", "));
    if (!survivors.isEmpty()) {
      lines.add(
          "if the offline nodes are permanently lost, continue with the last replicas on "
              + survivors
              + ": see troupe recover --help");
    }
  }

  private void volume(RegisteredVolume v) {
    List<PartitionRecord> partitions = v.partitions();
    for (int i = 0; i < partitions.size(); i++) {
      PartitionRecord p = partitions.get(i);
      String offline =
          p.members().stream()
              .filter(n -> !view.isOnline(n))
              .map(this::name)
              .collect(Collectors.joining(", "));
      boolean serves =
          p.isReplicated() ? served.contains(new PartitionId(v.id(), i)) : offline.isEmpty();
      if (!serves) {
        lines.add(
            "partition %s/%d has no master%s"
                .formatted(
                    v.name(), i, offline.isEmpty() ? " yet" : ": offline members: " + offline));
      }
    }
  }

  /** Adds the warnings about replica sets. */
  private void sets(RepairForecast forecast) {
    List<List<NodeId>> unavailable = replicaSetHealth.offlineMembersOfUnavailableSets();
    unavailable.stream()
        .limit(ShortList.MAX_ITEMS)
        .forEach(
            offline ->
                lines.add(
                    "file data is unavailable: a replica set has lost its quorum; offline OSDs: "
                        + offline.stream().map(this::name).collect(Collectors.joining(", "))
                        + "; restart them, the data cannot be read without them"));
    if (unavailable.size() > ShortList.MAX_ITEMS) {
      lines.add(
          "further replica sets have lost their quorum; troupe osd list shows all offline OSDs");
    }
    replicaSetHealth.degradedWarning(forecast).ifPresent(lines::add);
    replicaSetHealth.missingWitnessWarning().ifPresent(lines::add);
    replicaSetHealth.sharedFailureDomainWarning(forecast).ifPresent(lines::add);
  }

  private String name(NodeId node) {
    return view.service(node).map(s -> s.record().address()).orElse(node.toString());
  }

  static boolean isLowOnSpace(NodeRegistration node) {
    return node.freeBytes() < node.capacityBytes() / LOW_SPACE_DIVISOR;
  }
}
