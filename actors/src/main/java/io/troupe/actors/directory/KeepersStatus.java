package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.util.List;

/**
 * The membership of the DIR, as reported by its master.
 *
 * @param keepers the current and target members
 * @param members the progress of each member, including those being backfilled
 */
public record KeepersStatus(NodeId master, PartitionRecord keepers, List<MemberStatus> members) {
  public KeepersStatus {
    members = List.copyOf(members);
  }
}
