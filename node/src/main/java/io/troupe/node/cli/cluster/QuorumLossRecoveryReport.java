package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.node.runtime.QuorumLossRecovery;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import io.troupe.sharding.group.ForcedRecoveryVerdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The output of {@code troupe recover}.
 *
 * @param lost the nodes to be fenced, with their addresses
 * @param wasRepaired see {@link QuorumLossRecovery#wasRepaired}
 */
record QuorumLossRecoveryReport(
    ClusterView catalog,
    Map<NodeId, String> lost,
    List<QuorumLossRecovery.Finding> findings,
    boolean wasRepaired) {
  List<ReplicationGroupCatalogEntry> recoverable() {
    return findings.stream()
        .filter(f -> f.verdict() == ForcedRecoveryVerdict.RECOVER)
        .map(QuorumLossRecovery.Finding::group)
        .toList();
  }

  List<String> plan() {
    if (findings.isEmpty()) {
      return List.of(
          "Nothing to recover: every replication group has a majority without these nodes.");
    }
    List<String> lines = new ArrayList<>(List.of("Lost nodes:"));
    lost.forEach((node, address) -> lines.add("  " + node + "  " + address));
    lines.add("Groups without a majority:");
    findings.forEach(f -> lines.add("  " + f.group().name() + ": " + outcome(f)));
    if (!recoverable().isEmpty()) {
      lines.add("What may be lost:");
      risks().forEach(risk -> lines.add("  - " + risk));
    }
    return lines;
  }

  private String outcome(QuorumLossRecovery.Finding finding) {
    String survivors =
        finding.survivors().stream()
            .map(n -> catalog.service(n).map(s -> s.record().address()).orElse(n.toString()))
            .collect(Collectors.joining(", "));
    return switch (finding.verdict()) {
      case HAS_QUORUM -> "needs no recovery";
      case RECOVER -> "continues with this node's replica";
      case ELSEWHERE -> "run troupe recover on " + survivors;
      case SEVERAL_SURVIVORS ->
          "REFUSED: " + survivors + " survive; stop all but one, and name them as lost too";
      case WITNESS_ONLY ->
          "REFUSED: only the witness " + survivors + " survives, and it has no file data";
      case NO_REPLICA -> "LOST: no replica survives";
    };
  }

  private boolean recovers(Role role) {
    return recoverable().stream().anyMatch(g -> g.role() == role);
  }

  private List<String> risks() {
    List<String> risks = new ArrayList<>();
    risks.add(
        "Changes that had not reached this node, even synced ones: the last moments if it was"
            + " up to date, or everything since it went offline or fell behind.");
    if (recovers(Role.DIR)) {
      risks.add("DIR: volumes and replica sets created in that time are missing.");
    }
    if (recovers(Role.MRC)) {
      risks.add(
          "Partitions: new files are missing, deleted files return without their data, and a"
              + " rename between partitions can be half done.");
    }
    if (recovers(Role.OSD)) {
      risks.add(
          "Replica sets: data written in that time reads as older data or zeros, or fails with EIO.");
    }
    risks.add(
        "Everything that only the lost nodes have, such as unreplicated files. They can never rejoin.");
    return risks;
  }

  List<String> nextSteps() {
    List<String> steps = new ArrayList<>();
    steps.add(
        recovers(Role.DIR)
            ? "Start this node with --roles, and without --seed and --join."
            : "Start this node.");
    if (wasRepaired) {
      steps.add("Its store was repaired, so add -Dtroupe.node.trust-repaired=on to that start.");
    }
    steps.add("Unmount and mount the volumes, and restart other clients.");
    steps.add("Start a replacement for each lost node, and run: troupe node replace OLD NEW");
    steps.add("Find damaged files with: troupe check VOLUME");
    return steps;
  }

  Map<String, Object> json(boolean recovered) {
    return Map.of(
        "recovered",
        recovered,
        "lost",
        lost.keySet().stream().map(NodeId::toString).toList(),
        "groups",
        findings.stream().map(QuorumLossRecoveryReport::json).toList(),
        "mayBeLost",
        recoverable().isEmpty() ? List.of() : risks(),
        "nextSteps",
        recovered ? nextSteps() : List.of());
  }

  private static Map<String, Object> json(QuorumLossRecovery.Finding finding) {
    return Map.of(
        "name",
        finding.group().name(),
        "verdict",
        finding.verdict().name().toLowerCase(Locale.ROOT),
        "survivors",
        finding.survivors().stream().map(NodeId::toString).toList());
  }
}
