package io.troupe.gateway.content;

import java.util.OptionalLong;

/**
 * Summarizes this client's writes to one OSD that no sync has covered yet.
 *
 * @param incarnation the OSD incarnation that acknowledged them; absent if none is acknowledged
 * @param lost whether different incarnations acknowledged them, so that the earlier writes are lost
 * @param kept whether all acknowledged writes can be replayed
 */
record Unsynced(OptionalLong incarnation, boolean lost, boolean kept) {
  static final Unsynced UNANSWERED = new Unsynced(OptionalLong.empty(), false, true);

  static Unsynced acknowledgedBy(long incarnation) {
    return acknowledgedBy(incarnation, false);
  }

  static Unsynced acknowledgedBy(long incarnation, boolean kept) {
    return new Unsynced(OptionalLong.of(incarnation), false, kept);
  }

  boolean isBy(long other) {
    return incarnation.isPresent() && incarnation.getAsLong() == other;
  }

  /** Returns the state after the loss of all unreplayable writes was reported. */
  Unsynced told() {
    return new Unsynced(incarnation, lost, true);
  }

  Unsynced and(Unsynced other) {
    boolean allKept = kept && other.kept;
    if (incarnation.isEmpty()) {
      return new Unsynced(other.incarnation, lost || other.lost, allKept);
    }
    boolean differ = other.incarnation.isPresent() && !other.incarnation.equals(incarnation);
    boolean anyLost = lost || other.lost || differ;
    return anyLost == lost && allKept == kept ? this : new Unsynced(incarnation, anyLost, allKept);
  }

  /** Whether a sync by that incarnation leaves any of them out. */
  boolean isLostTo(long synced) {
    return lost || (incarnation.isPresent() && incarnation.getAsLong() != synced);
  }
}
