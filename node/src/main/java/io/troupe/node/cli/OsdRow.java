package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.id.NodeId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An OSD, and what it has to do.
 *
 * @param sets of OSDs that it is a member of, or will be
 * @param witnessOf in how many of them it is a witness
 * @param serves of how many of them it is master
 * @param keepsMetadata its node does: then it cannot be stopped, though it has no content
 */
record OsdRow(ServiceStatus status, long sets, long witnessOf, long serves, boolean keepsMetadata) {
  private static final String FORMAT = "%-36s  %-7s  %-21s  %-10s %10s %10s %5s %6s  %-10s %s%n";

  static final String HEAD =
      FORMAT.formatted(
          "NODE",
          "STATUS",
          "ADDRESS",
          "ZONE",
          "CAPACITY",
          "FREE",
          "SETS",
          "SERVES",
          "ONLY HERE",
          "LOAD");

  static List<OsdRow> of(DirectoryView view, List<PartitionStatus> told) {
    return view.services().stream()
        .filter(s -> s.record().has(Role.OSD))
        .map(s -> of(view, told, s))
        .toList();
  }

  static OsdRow of(DirectoryView view, List<PartitionStatus> told, ServiceStatus status) {
    NodeId node = status.record().node();
    return new OsdRow(
        status,
        view.setsOf(node).size(),
        view.sets().stream().filter(s -> s.witnesses().contains(node)).count(),
        told.stream()
            .filter(p -> OsdSet.ofLog(p.partition()) != 0 && p.master().equals(node))
            .count(),
        keepsMetadata(view, status.record()));
  }

  /** Of a volume, or the directory: one that has no log of its own names nobody who keeps it. */
  static boolean keepsMetadata(DirectoryView view, ServiceRecord node) {
    return view.keepers()
            .map(k -> k.keepers().contains(node.node()))
            .orElseGet(() -> node.has(Role.DIR))
        || view.volumes().stream()
            .flatMap(v -> v.partitions().stream())
            .anyMatch(p -> p.keepers().contains(node.node()));
  }

  private ServiceRecord osd() {
    return status.record();
  }

  /** Whether nobody would miss its content. */
  boolean isEmpty() {
    return sets == 0 && osd().onlyHere().filter(bytes -> bytes == 0).isPresent();
  }

  /** What it has told last counts; a version that told nothing has some where there are any. */
  static boolean mayHaveOnlyCopies(DirectoryView view, ServiceRecord osd) {
    return osd.has(Role.OSD)
        && osd.onlyHere()
            .map(bytes -> bytes > 0)
            .orElseGet(() -> view.volumes().stream().anyMatch(v -> v.policy().replicas() < 2));
  }

  private String state() {
    if (!status.online()) {
      return "offline";
    }
    if (status.drains()) {
      return isEmpty() && !keepsMetadata ? "empty" : "drains";
    }
    return "online";
  }

  /** What is small takes no block of its own, and is not counted. */
  static String show(long onlyHereBytes) {
    return onlyHereBytes == 1 ? "little" : ByteSize.show(onlyHereBytes);
  }

  String text() {
    return FORMAT.formatted(
        osd().node(),
        state(),
        osd().address(),
        osd().zone(),
        ByteSize.show(osd().capacityBytes()),
        ByteSize.show(osd().freeBytes()),
        sets,
        serves,
        osd().onlyHere().map(OsdRow::show).orElse("?"),
        status.online() ? osd().loadMibPerSecond() + " MiB/s" : "?");
  }

  Map<String, Object> json() {
    Map<String, Object> all = new LinkedHashMap<>(Json.service(status));
    all.put("zone", osd().zone());
    all.put("status", state());
    all.put("drains", status.drains());
    all.put("sets", sets);
    all.put("witnessOf", witnessOf);
    all.put("serves", serves);
    if (status.online()) {
      all.put("loadMibPerSecond", osd().loadMibPerSecond());
    }
    all.put("keepsMetadata", keepsMetadata);
    osd().onlyHere().ifPresent(bytes -> all.put("onlyHereBytes", bytes));
    osd().filesOnlyHere().ifPresent(files -> all.put("onlyHereFiles", files));
    osd().stays().ifPresent(why -> all.put("stays", why));
    return all;
  }
}
