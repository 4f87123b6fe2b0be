package io.troupe.lsm.group;

import io.troupe.lsm.replicated.Membership;
import io.troupe.lsm.replicated.Position;

/** A position in a group's log, with the membership in effect at that position. */
record PositionAndMembership(Position position, Membership membership) {

  long index() {
    return position.index();
  }
}
