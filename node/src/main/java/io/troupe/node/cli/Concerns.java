package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What somebody should look at, a line each: the cause, and what to do. */
final class Concerns {
  /** A disk of which less is free counts as one that fills. */
  private static final int PART_FREE = 20;

  private static final int MOST_COMMANDS = 4;

  private final DirectoryView view;
  private final Set<PartitionId> served;
  private final Copies copies;
  private final List<String> lines = new ArrayList<>();

  private Concerns(DirectoryView view, List<PartitionStatus> partitions) {
    this.view = view;
    this.copies = Copies.of(view, partitions);
    this.served = partitions.stream().map(PartitionStatus::partition).collect(Collectors.toSet());
  }

  static List<String> of(DirectoryView view, List<PartitionStatus> partitions) {
    Concerns c = new Concerns(view, partitions);
    view.services().forEach(c::node);
    view.volumes().stream().filter(v -> v.state() == VolumeRecord.State.ACTIVE).forEach(c::volume);
    c.sets();
    return List.copyOf(c.lines);
  }

  private void node(ServiceStatus s) {
    ServiceRecord r = s.record();
    if (r.isGivenUp()) {
      List<String> replacements = replacements(r.node());
      if (!replacements.isEmpty()) {
        lines.add(
            "node %s was decommissioned but is still a member: %s"
                .formatted(r.address(), String.join(", ", replacements)));
      }
      return;
    }
    if (!s.online() && copies.waitingFor(r.node()) > 0) {
      List<String> replacements = replacements(r.node());
      lines.add(
          "node %s is offline, and data is unavailable: restart it%s"
              .formatted(
                  r.address(),
                  replacements.isEmpty()
                      ? ""
                      : "; if it is permanently lost: " + String.join(", ", replacements)));
      return;
    }
    if (!s.online()) {
      lines.add(
          "node %s is offline%s; if it is permanently lost: %s"
              .formatted(
                  r.address(),
                  OsdRow.mayHaveOnlyCopies(view, r)
                      ? ", and its unreplicated files are unavailable"
                      : "",
                  Stream.concat(
                          replacements(r.node()).stream(),
                          Stream.of(
                              (r.roles().equals(List.of(Role.OSD))
                                      ? "troupe osd remove "
                                      : "troupe decommission ")
                                  + r.node()))
                      .collect(Collectors.joining(", then "))));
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
      } else if (r.freeBytes() < r.capacityBytes() / PART_FREE) {
        lines.add(
            "node %s is low on disk space: %s of %s are free"
                .formatted(
                    r.address(), ByteSize.show(r.freeBytes()), ByteSize.show(r.capacityBytes())));
      }
    }
  }

  /** What puts another one in the place of a lost member, for each thing that has a log. */
  private List<String> replacements(NodeId node) {
    List<String> commands = new ArrayList<>();
    if (view.keepers().filter(k -> k.members().contains(node)).isPresent()) {
      commands.add("troupe directory replace %s NEW".formatted(node));
    }
    view.volumes().stream()
        .filter(v -> v.state() == VolumeRecord.State.ACTIVE)
        .filter(
            v ->
                v.partitions().stream()
                    .anyMatch(p -> p.isReplicated() && p.members().contains(node)))
        .map(v -> "troupe partition replace %s %s NEW".formatted(v.name(), node))
        .forEach(commands::add);
    return commands.size() <= MOST_COMMANDS
        ? commands
        : Stream.concat(
                commands.stream().limit(MOST_COMMANDS),
                Stream.of("and likewise for %d more".formatted(commands.size() - MOST_COMMANDS)))
            .toList();
  }

  private void volume(VolumeRecord v) {
    List<PartitionRecord> partitions = v.partitions();
    for (int i = 0; i < partitions.size(); i++) {
      PartitionRecord p = partitions.get(i);
      String away =
          p.members().stream()
              .filter(n -> !view.isOnline(n))
              .map(this::name)
              .collect(Collectors.joining(", "));
      boolean serves =
          p.isReplicated() ? served.contains(new PartitionId(v.id(), i)) : away.isEmpty();
      if (!serves) {
        lines.add(
            "partition %s/%d has no master%s"
                .formatted(v.name(), i, away.isEmpty() ? " yet" : ": offline members: " + away));
      }
    }
  }

  /** Of content that several OSDs keep. */
  private void sets() {
    copies
        .outOfReach()
        .forEach(
            away ->
                lines.add(
                    "content is unavailable: a replica set has lost its quorum; offline OSDs: "
                        + away.stream().map(this::name).collect(Collectors.joining(", "))
                        + "; restart them, the data cannot be read without them"));
    copies.missing().ifPresent(lines::add);
    copies.withoutWitness().ifPresent(lines::add);
    copies.crowded().ifPresent(lines::add);
  }

  private String name(NodeId node) {
    return view.service(node).map(s -> s.record().address()).orElse(node.toString());
  }
}
