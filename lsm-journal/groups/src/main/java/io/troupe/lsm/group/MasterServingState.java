package io.troupe.lsm.group;

/**
 * Tracks whether a member serves: it must be master and have applied everything that was committed
 * when it became master.
 */
final class MasterServingState {
  private final GroupMemberOutputListener groupMemberEffects;
  private long epoch; // 0 unless this member is master
  private long readyIndex; // serving starts once this index is applied
  private boolean serving;

  MasterServingState(GroupMemberOutputListener groupMemberEffects) {
    this.groupMemberEffects = groupMemberEffects;
  }

  boolean isServing() {
    return serving;
  }

  /** Records that the member has become master with the given commit index. */
  void begin(long masterEpoch, long committed, long applied) {
    epoch = masterEpoch;
    readyIndex = committed;
    applied(applied);
  }

  /** Starts serving if enough entries are applied. */
  void applied(long index) {
    if (epoch > 0 && !serving && index >= readyIndex) {
      serving = true;
      groupMemberEffects.serving(epoch);
    }
  }

  void end() {
    long ended = epoch;
    epoch = 0;
    if (serving) {
      serving = false;
      groupMemberEffects.stoppedServing(ended);
    }
  }
}
