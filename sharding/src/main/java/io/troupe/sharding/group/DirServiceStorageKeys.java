package io.troupe.sharding.group;

import io.troupe.lsm.KeyRange;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.pekko.PersistenceRanges;
import java.util.stream.Stream;

/** The keys that the DIR's group owns in a node's store. */
public final class DirServiceStorageKeys {
  /** The persistence id of the DIR's durable state. */
  public static final String PERSISTENCE_ID = "Directory";

  /** The index of the catalog's entries. It stays empty while nodes of release 0.3 remain. */
  public static final String CATALOG_INDEX = "dir.catalog";

  public static final GroupRanges RANGES =
      new GroupRanges(
          Stream.concat(
                  PersistenceRanges.ofId(PERSISTENCE_ID).stream(),
                  Stream.of(new GroupRanges.Owned(CATALOG_INDEX, KeyRange.all())))
              .toList());

  private DirServiceStorageKeys() {}
}
