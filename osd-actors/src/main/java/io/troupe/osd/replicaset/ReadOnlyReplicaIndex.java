package io.troupe.osd.replicaset;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.osd.store.ObjectIndexRecordStore;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A set's records as this member has applied them, for reading. While a snapshot of the log is
 * being installed they are incomplete, and blocks would look unreferenced: reads then fail as
 * OVERLOADED.
 */
record ReadOnlyReplicaIndex(int set, ReplicationGroupBackingStore store, ReplicationGroupId group)
    implements ObjectIndexRecordStore {
  /** The last applied entry of the log, or 0 during an installation. */
  long position() {
    try (Snapshot now = store.snapshot()) {
      return GroupMemberStorageLifecycle.applied(store, group, now).orElse(0L);
    }
  }

  /** A cursor keeps its own view of the store after the snapshot is closed. */
  private <T> T read(Function<Snapshot, T> reading) {
    try (Snapshot now = store.snapshot()) {
      if (GroupMemberStorageLifecycle.applied(store, group, now).isEmpty()) {
        throw new StoreException(
            StoreException.Kind.OVERLOADED,
            "the index of replica set " + set + " is being replaced by a snapshot");
      }
      return reading.apply(now);
    }
  }

  @Override
  public Index index(String name) {
    return store.index(ReplicatedRecordStore.name(set, name));
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    return read(now -> now.get(index, key));
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    return read(now -> now.getVersioned(index, key));
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    return read(now -> now.cursor(index, range));
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    return read(now -> now.cursorReverse(index, range));
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    throw new UnsupportedOperationException(
        "only the master can write the index of replica set " + set);
  }
}
