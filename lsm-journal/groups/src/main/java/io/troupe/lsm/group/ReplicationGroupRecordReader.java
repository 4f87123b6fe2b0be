package io.troupe.lsm.group;

import io.troupe.lsm.Reader;
import io.troupe.lsm.Store;
import java.util.OptionalLong;

/** Reads a group's records from a store, whether or not its member serves. Thread-safe. */
public final class ReplicationGroupRecordReader {
  private final ReplicatedLogStore log;

  public ReplicationGroupRecordReader(Store store, ReplicationGroupId group) {
    this.log = new ReplicatedLogStore(ReplicationGroupBackingStore.of(store), group);
  }

  /**
   * Returns the index of the last applied entry, as the reader sees it. Read the position and the
   * data from one {@link io.troupe.lsm.Snapshot}, or the position first for a lower bound.
   *
   * @return empty if the group is absent or a snapshot is being installed
   */
  public OptionalLong position(Reader reader) {
    return log.applied(reader)
        .map(at -> OptionalLong.of(at.index()))
        .orElseGet(OptionalLong::empty);
  }
}
