package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A row of {@code troupe osd list}.
 *
 * @param sets the number of replica sets that the OSD belongs to or is joining
 * @param witnessOf the number of sets in which it is the witness
 * @param masterOf the number of sets of which it is master
 * @param storesMetadata whether its node stores metadata, and so is needed even without file data
 * @param coding the state of the shards on all OSDs
 */
record OsdTableRow(
    RegisteredNode status,
    long sets,
    long witnessOf,
    long masterOf,
    boolean storesMetadata,
    CodedSetsReport coding) {

  /** The last column exists only in a cluster with erasure codes. */
  static String header(CodedSetsReport coding) {
    return line(
        "NODE",
        "STATUS",
        "ADDRESS",
        "ZONE",
        "CAPACITY",
        "FREE",
        "SETS",
        "SERVES",
        "ONLY HERE",
        "LOAD",
        coding.isEmpty() ? "" : "SHARDS");
  }

  private static String line(Object... cells) {
    return "%-36s  %-7s  %-21s  %-10s %10s %10s %5s %6s  %-10s %-10s %s"
            .formatted(cells)
            .stripTrailing()
        + System.lineSeparator();
  }

  static List<OsdTableRow> of(
      ClusterView view, List<PartitionStatus> reports, CodedSetsReport coding) {
    return view.services().stream()
        .filter(s -> s.record().has(Role.OSD))
        .map(s -> of(view, reports, coding, s))
        .toList();
  }

  static OsdTableRow of(
      ClusterView view,
      List<PartitionStatus> reports,
      CodedSetsReport coding,
      RegisteredNode status) {
    NodeId node = status.record().node();
    return new OsdTableRow(
        status,
        view.setsOf(node).size(),
        view.sets().stream().filter(s -> s.witnesses().contains(node)).count(),
        reports.stream()
            .filter(p -> ReplicaSet.ofLog(p.partition()) != 0 && p.master().equals(node))
            .count(),
        storesMetadata(view, status.record()),
        coding);
  }

  /**
   * Whether the node stores a partition or the DIR. An unreplicated DIR has no member list, so the
   * node's role decides.
   */
  static boolean storesMetadata(ClusterView view, NodeRegistration node) {
    return view.keepers()
            .map(k -> k.keepers().contains(node.node()))
            .orElseGet(() -> node.has(Role.DIR))
        || view.volumes().stream()
            .flatMap(v -> v.partitions().stream())
            .anyMatch(p -> p.keepers().contains(node.node()));
  }

  private NodeRegistration osd() {
    return status.record();
  }

  /** Whether the OSD holds no data that is still needed. */
  boolean isEmpty() {
    return sets == 0 && coding.hasNoShardsOn(osd().node()) && reportsNoFiles(osd());
  }

  /**
   * Whether the OSD has reported that it has no unreplicated files. It may still have shard files,
   * possibly ones that it cannot delete.
   */
  static boolean reportsNoFiles(NodeRegistration osd) {
    return osd.hasOnlyShards() || osd.onlyHere().filter(bytes -> bytes == 0).isPresent();
  }

  /**
   * Uses the OSD's last report. For a version that reports nothing, assumes unreplicated files if
   * any volume is unreplicated.
   */
  static boolean mayHaveUnreplicatedFiles(ClusterView view, NodeRegistration osd) {
    return osd.has(Role.OSD)
        && osd.onlyHere()
            .map(bytes -> !reportsNoFiles(osd))
            .orElseGet(() -> view.volumes().stream().anyMatch(v -> v.policy().replicas() < 2));
  }

  private String state() {
    if (!status.online()) {
      return "offline";
    }
    if (status.drains()) {
      return isEmpty() && !storesMetadata ? "empty" : "drains";
    }
    return "online";
  }

  /**
   * Formats the size. The value 1 means only small files, which occupy no blocks and are not
   * counted.
   */
  static String formatUnreplicated(long unreplicatedBytes) {
    return unreplicatedBytes == 1 || unreplicatedBytes == NodeRegistration.ONLY_SHARDS
        ? "little"
        : ByteSize.format(unreplicatedBytes);
  }

  String text() {
    return line(
        osd().node(),
        state(),
        osd().address(),
        osd().zone(),
        ByteSize.format(osd().capacityBytes()),
        ByteSize.format(osd().freeBytes()),
        sets,
        masterOf,
        osd().onlyHere().map(OsdTableRow::formatUnreplicated).orElse("?"),
        status.online() ? osd().loadMibPerSecond() + " MiB/s" : "?",
        shardsColumn());
  }

  private String shardsColumn() {
    if (coding.isEmpty()) {
      return "";
    }
    return (coding.unanswered().isEmpty() ? "" : "at least ")
        + ByteSize.format(coding.shardBytes(osd().node()));
  }

  Map<String, Object> json() {
    Map<String, Object> all = new LinkedHashMap<>(JsonOutput.service(status));
    all.put("zone", osd().zone());
    all.put("status", state());
    all.put("drains", status.drains());
    all.put("sets", sets);
    all.put("witnessOf", witnessOf);
    all.put("serves", masterOf);
    if (status.online()) {
      all.put("loadMibPerSecond", osd().loadMibPerSecond());
    }
    all.put("keepsMetadata", storesMetadata);
    if (coding.unanswered().isEmpty()) {
      all.put("shardBytes", coding.shardBytes(osd().node()));
    }
    osd().onlyHere().ifPresent(bytes -> all.put("onlyHereBytes", bytes));
    osd().filesOnlyHere().ifPresent(files -> all.put("onlyHereFiles", files));
    osd().stays().ifPresent(reason -> all.put("stays", reason));
    return all;
  }
}
