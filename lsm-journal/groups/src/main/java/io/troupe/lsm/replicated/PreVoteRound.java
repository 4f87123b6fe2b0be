package io.troupe.lsm.replicated;

import java.util.HashSet;
import java.util.Set;

/**
 * A pre-vote by a member without the lease that wants to determine what is committed. It first asks
 * whether any voter knows a master, because preparing an epoch would depose a healthy one.
 */
final class PreVoteRound {

  private final ReplicatedLogState state;
  private final long epoch;
  private final Set<GroupMemberId> granted = new HashSet<>();
  private long requestedAt;

  PreVoteRound(ReplicatedLogState state, long epoch, long now) {
    this.state = state;
    this.epoch = epoch;
    this.granted.add(state.self);
    sendRequests(now);
  }

  void onTick(long now) {
    if (now - requestedAt >= state.retryNanos()) {
      sendRequests(now);
    }
  }

  void onNoMaster(GroupMemberId from, LogReplicationMessage.NoMaster answer) {
    if (answer.epoch() == epoch) {
      granted.add(from);
    }
  }

  /** Whether a majority knows of no master. */
  boolean hasMajority() {
    return state.logSummary.membership().majority(granted::contains);
  }

  private void sendRequests(long now) {
    requestedAt = now;
    for (GroupMemberId member : state.logSummary.membership().voters()) {
      if (!granted.contains(member)) {
        state.send(member, new LogReplicationMessage.AskMaster(epoch));
      }
    }
  }
}
