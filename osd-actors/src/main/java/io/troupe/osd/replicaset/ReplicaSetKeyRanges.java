package io.troupe.osd.replicaset;

import io.troupe.lsm.group.GroupRanges;

/** The keys that a replica set owns in a node's store, for offline tools. */
public final class ReplicaSetKeyRanges {
  private ReplicaSetKeyRanges() {}

  public static GroupRanges of(int set) {
    return ReplicatedRecordStore.ranges(set);
  }
}
