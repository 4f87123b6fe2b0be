package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The membership of a partition or of the DIR, combining the catalog's record with the master's
 * report, if there is a master.
 *
 * @param members current members, members that are catching up, and desired members
 */
record GroupMembershipStatus(Optional<NodeId> master, List<MemberStatus> members, boolean settled) {

  /**
   * Combines a group's record with its master's report.
   *
   * @param reported the members' progress according to the master; empty if the group has no log or
   *     no master
   */
  static GroupMembershipStatus of(
      PartitionRecord record, Optional<NodeId> master, List<MemberStatus> reported) {
    List<MemberStatus> members = new ArrayList<>(reported);
    if (reported.isEmpty()) {
      record
          .members()
          .forEach(m -> members.add(new MemberStatus(m, true, record.isReplicated() ? 0 : 100)));
    }
    for (NodeId node : record.wanted()) {
      if (members.stream().noneMatch(m -> m.node().equals(node))) {
        members.add(new MemberStatus(node, false, 0));
      }
    }
    return new GroupMembershipStatus(
        record.isReplicated() ? master : Optional.of(record.members().getFirst()),
        members,
        record.isSettled());
  }

  /** Whether the group has the desired members and a master. */
  boolean isComplete() {
    return settled && master.isPresent() && members.stream().allMatch(MemberStatus::votes);
  }

  String role(MemberStatus member) {
    return master.filter(member.node()::equals).isPresent()
        ? "master"
        : member.votes() ? "member" : "joins";
  }

  static Map<String, Object> json(MemberStatus m) {
    return Map.of("node", m.node().toString(), "votes", m.votes(), "percent", m.percent());
  }
}
