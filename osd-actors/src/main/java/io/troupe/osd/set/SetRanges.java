package io.troupe.osd.set;

import io.troupe.lsm.group.GroupRanges;

/** The keys that a replica set owns in a node's store, for offline tools. */
public final class SetRanges {
  private SetRanges() {}

  public static GroupRanges of(int set) {
    return GroupRecords.ranges(set);
  }
}
