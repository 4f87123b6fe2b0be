package io.troupe.actors.lease;

import io.troupe.actors.id.NodeId;
import java.util.List;

/**
 * The membership of a lease cell.
 *
 * @param version incremented by each change; a group of replicas uses its own view number
 * @param members empty if the node that receives the request is the only member
 */
public record LeaseGroupMembership(long version, List<NodeId> members) {
  /** The view of a cell whose only member has always been the node that receives the request. */
  public static final LeaseGroupMembership ALONE = new LeaseGroupMembership(0, List.of());

  public LeaseGroupMembership {
    members = List.copyOf(members);
  }

  public boolean isAlone() {
    return members.size() <= 1;
  }
}
