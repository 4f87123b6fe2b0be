package io.troupe.lsm.group;

import io.troupe.lsm.replicated.GroupMemberId;
import java.util.Optional;

/**
 * Receives a member's outgoing messages and events. Called on the member's thread; must not block.
 */
public interface GroupMemberOutputListener {

  /** Sends a message, which may be lost. */
  void send(GroupMemberId to, ReplicationGroupMessage message);

  /**
   * The member is master and has applied all committed entries. While it holds the lease, reads of
   * the group's ranges are current, and it accepts proposals.
   */
  void serving(long epoch);

  /** The member has stopped serving. */
  void stoppedServing(long epoch);

  /** Requests the release of the lease, optionally to a named successor. */
  void releaseLease(Optional<GroupMemberId> to);

  /** The member has failed permanently, and a new instance must be started. */
  void failed(Throwable why);
}
