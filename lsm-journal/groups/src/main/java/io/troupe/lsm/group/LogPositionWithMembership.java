package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.VoterConfiguration;

/** A position in a group's log, with the membership in effect at that position. */
record LogPositionWithMembership(LogPosition position, VoterConfiguration membership) {

  long index() {
    return position.index();
  }
}
