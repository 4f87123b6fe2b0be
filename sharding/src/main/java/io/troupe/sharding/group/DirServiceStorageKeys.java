package io.troupe.sharding.group;

import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.pekko.PersistenceRanges;

/** The keys that the DIR's group owns in a node's store. */
public final class DirServiceStorageKeys {
  /** The persistence id of the DIR's durable state. */
  public static final String PERSISTENCE_ID = "Directory";

  public static final GroupRanges RANGES = new GroupRanges(PersistenceRanges.ofId(PERSISTENCE_ID));

  private DirServiceStorageKeys() {}
}
