package io.troupe.sharding.group;

import io.troupe.actors.directory.MemberStatus;
import java.util.List;

/**
 * A group as its master sees it.
 *
 * @param view the number of the committed membership
 * @param members the voters and learners
 */
public record ReplicationGroupStatus(int view, List<MemberStatus> members) {
  /** The status on a member that is not master. */
  public static final ReplicationGroupStatus NONE = new ReplicationGroupStatus(0, List.of());

  public ReplicationGroupStatus {
    members = List.copyOf(members);
  }
}
