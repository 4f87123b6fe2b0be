package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.connection.CliConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A table of the DIR's members, and of the nodes with role dir that wait to become members. */
record DirServiceMemberReport(ClusterView view, GroupMembershipStatus membership) {
  static DirServiceMemberReport of(CliConnection troupe) throws InterruptedException {
    KeepersStatus status = troupe.awaitWithRetry(troupe.admin()::keepers);
    return new DirServiceMemberReport(
        troupe.awaitWithRetry(troupe.admin()::clusterView),
        GroupMembershipStatus.of(status.keepers(), Optional.of(status.master()), status.members()));
  }

  private List<NodeId> waiting() {
    return view.online(Role.DIR).stream()
        .map(s -> s.record().node())
        .filter(n -> membership.members().stream().noneMatch(m -> m.node().equals(n)))
        .toList();
  }

  Map<String, Object> json() {
    return Map.of(
        "master", membership.master().map(NodeId::toString).orElse(""),
        "settled", membership.settled(),
        "members", membership.members().stream().map(GroupMembershipStatus::json).toList(),
        "waiting", waiting().stream().map(NodeId::toString).toList());
  }

  /** Formats the table with one line per node. */
  String text() {
    List<String> lines = new ArrayList<>();
    lines.add(line("NODE", "STATUS", "ADDRESS", "ROLE", "HAS"));
    for (MemberStatus m : membership.members()) {
      lines.add(line(m.node(), membership.role(m), m.percent() + " %"));
    }
    waiting().forEach(node -> lines.add(line(node, "waits", "-")));
    return String.join("", lines);
  }

  private String line(NodeId node, String role, String progress) {
    Optional<RegisteredNode> service = view.service(node);
    return line(
        node.toString(),
        service.filter(RegisteredNode::online).isPresent() ? "online" : "offline",
        service.map(s -> s.record().address()).orElse("-"),
        role,
        progress);
  }

  private static String line(
      String node, String status, String address, String role, String progress) {
    return "%-36s  %-7s  %-21s  %-6s %6s%n".formatted(node, status, address, role, progress);
  }
}
