package io.troupe.gateway.data;

import java.util.OptionalLong;

/**
 * Summarizes this client's writes to one OSD that no sync has covered yet.
 *
 * @param incarnation the OSD incarnation that acknowledged them; absent if none is acknowledged
 * @param lost whether different incarnations acknowledged them, so that the earlier writes are lost
 * @param replayable whether all acknowledged writes can be replayed
 */
record UnsyncedWriteSummary(OptionalLong incarnation, boolean lost, boolean replayable) {
  static final UnsyncedWriteSummary UNACKNOWLEDGED =
      new UnsyncedWriteSummary(OptionalLong.empty(), false, true);

  /** Writes of a dead process, for which no sync can vouch. */
  static final UnsyncedWriteSummary OF_UNKNOWN_INCARNATION =
      new UnsyncedWriteSummary(OptionalLong.empty(), true, false);

  static UnsyncedWriteSummary acknowledgedBy(long incarnation) {
    return acknowledgedBy(incarnation, false);
  }

  static UnsyncedWriteSummary acknowledgedBy(long incarnation, boolean replayable) {
    return new UnsyncedWriteSummary(OptionalLong.of(incarnation), false, replayable);
  }

  boolean isAcknowledgedBy(long other) {
    return incarnation.isPresent() && incarnation.getAsLong() == other;
  }

  /** Returns the state after the loss of all unreplayable writes was reported. */
  UnsyncedWriteSummary afterLossReported() {
    return new UnsyncedWriteSummary(incarnation, lost, true);
  }

  UnsyncedWriteSummary merge(UnsyncedWriteSummary other) {
    boolean allReplayable = replayable && other.replayable;
    if (incarnation.isEmpty()) {
      return new UnsyncedWriteSummary(other.incarnation, lost || other.lost, allReplayable);
    }
    boolean differ = other.incarnation.isPresent() && !other.incarnation.equals(incarnation);
    boolean anyLost = lost || other.lost || differ;
    return anyLost == lost && allReplayable == replayable
        ? this
        : new UnsyncedWriteSummary(incarnation, anyLost, allReplayable);
  }

  /** Whether a sync by that incarnation leaves any of them out. */
  boolean isMissedBy(long synced) {
    return lost || (incarnation.isPresent() && incarnation.getAsLong() != synced);
  }
}
