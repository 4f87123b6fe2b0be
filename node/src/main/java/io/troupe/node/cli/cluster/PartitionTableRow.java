package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.id.PartitionId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A partition and its members, as shown by {@code troupe partition list}. */
record PartitionTableRow(
    PartitionArgument name, GroupMembershipStatus membership, ClusterView view) {
  static final String HEADER =
      "%-24s %-36s  %-7s  %-7s %6s%n".formatted("PARTITION", "NODE", "STATUS", "ROLE", "HAS");

  static List<PartitionTableRow> of(ClusterView view, List<PartitionStatus> reports) {
    List<PartitionTableRow> rows = new ArrayList<>();
    for (RegisteredVolume volume : view.volumes()) {
      for (PartitionId id : volume.partitionIds()) {
        Optional<PartitionStatus> report =
            reports.stream().filter(s -> s.partition().equals(id)).findFirst();
        rows.add(
            new PartitionTableRow(
                new PartitionArgument(volume.name(), id.number()),
                GroupMembershipStatus.of(
                    volume.partitions().get(id.number()),
                    report.map(PartitionStatus::master),
                    report.map(PartitionStatus::members).orElse(List.of())),
                view));
      }
    }
    return rows;
  }

  Map<String, Object> json() {
    Map<String, Object> row = new LinkedHashMap<>();
    row.put("volume", name.volume());
    row.put("partition", name.number());
    membership.master().ifPresent(m -> row.put("master", m.toString()));
    row.put("settled", membership.settled());
    row.put("members", membership.members().stream().map(GroupMembershipStatus::json).toList());
    return row;
  }

  /** Formats one line per member. */
  String text() {
    StringBuilder text = new StringBuilder();
    for (MemberStatus m : membership.members()) {
      boolean online = view.isOnline(m.node());
      text.append(
          "%-24s %-36s  %-7s  %-7s %6s%n"
              .formatted(
                  name,
                  m.node(),
                  online ? "online" : "offline",
                  membership.role(m),
                  online ? m.percent() + " %" : "-"));
    }
    return text.toString();
  }
}
