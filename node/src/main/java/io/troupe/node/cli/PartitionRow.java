package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.PartitionId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A partition and its members, as shown by {@code troupe partition list}. */
record PartitionRow(PartitionName name, KeptBy keptBy, DirectoryView view) {
  static final String HEAD =
      "%-24s %-36s  %-7s  %-7s %6s%n".formatted("PARTITION", "NODE", "STATUS", "ROLE", "HAS");

  static List<PartitionRow> of(DirectoryView view, List<PartitionStatus> served) {
    List<PartitionRow> rows = new ArrayList<>();
    for (VolumeRecord volume : view.volumes()) {
      for (PartitionId id : volume.partitionIds()) {
        Optional<PartitionStatus> told =
            served.stream().filter(s -> s.partition().equals(id)).findFirst();
        rows.add(
            new PartitionRow(
                new PartitionName(volume.name(), id.number()),
                KeptBy.of(
                    volume.partitions().get(id.number()),
                    told.map(PartitionStatus::master),
                    told.map(PartitionStatus::members).orElse(List.of())),
                view));
      }
    }
    return rows;
  }

  Map<String, Object> json() {
    Map<String, Object> row = new LinkedHashMap<>();
    row.put("volume", name.volume());
    row.put("partition", name.number());
    keptBy.master().ifPresent(m -> row.put("master", m.toString()));
    row.put("settled", keptBy.settled());
    row.put("members", keptBy.members().stream().map(KeptBy::json).toList());
    return row;
  }

  /** Formats one line per member. */
  String text() {
    StringBuilder text = new StringBuilder();
    for (MemberStatus m : keptBy.members()) {
      boolean online = view.isOnline(m.node());
      text.append(
          "%-24s %-36s  %-7s  %-7s %6s%n"
              .formatted(
                  name,
                  m.node(),
                  online ? "online" : "offline",
                  keptBy.role(m),
                  online ? m.percent() + " %" : "-"));
    }
    return text.toString();
  }
}
