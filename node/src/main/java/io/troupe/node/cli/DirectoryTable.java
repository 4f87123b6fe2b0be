package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A table of the DIR's members, and of the nodes with role dir that wait to become members. */
record DirectoryTable(DirectoryView view, KeptBy keptBy) {
  static DirectoryTable of(Outside troupe) throws InterruptedException {
    KeepersStatus told = troupe.ask(troupe.admin()::keepers);
    return new DirectoryTable(
        troupe.ask(troupe.admin()::status),
        KeptBy.of(told.keepers(), Optional.of(told.master()), told.members()));
  }

  private List<NodeId> waiting() {
    return view.online(Role.DIR).stream()
        .map(s -> s.record().node())
        .filter(n -> keptBy.members().stream().noneMatch(m -> m.node().equals(n)))
        .toList();
  }

  Map<String, Object> json() {
    return Map.of(
        "master", keptBy.master().map(NodeId::toString).orElse(""),
        "settled", keptBy.settled(),
        "members", keptBy.members().stream().map(KeptBy::json).toList(),
        "waiting", waiting().stream().map(NodeId::toString).toList());
  }

  /** Formats the table with one line per node. */
  String text() {
    List<String> lines = new ArrayList<>();
    lines.add(line("NODE", "STATUS", "ADDRESS", "ROLE", "HAS"));
    for (MemberStatus m : keptBy.members()) {
      lines.add(line(m.node(), keptBy.role(m), m.percent() + " %"));
    }
    waiting().forEach(node -> lines.add(line(node, "waits", "-")));
    return String.join("", lines);
  }

  private String line(NodeId node, String role, String has) {
    Optional<ServiceStatus> service = view.service(node);
    return line(
        node.toString(),
        service.filter(ServiceStatus::online).isPresent() ? "online" : "offline",
        service.map(s -> s.record().address()).orElse("-"),
        role,
        has);
  }

  private static String line(String node, String status, String address, String role, String has) {
    return "%-36s  %-7s  %-21s  %-6s %6s%n".formatted(node, status, address, role, has);
  }
}
