package io.troupe.lsm.group;

import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.WriteBatch;
import java.util.List;
import java.util.stream.IntStream;

/** A group's key ranges, with their index names resolved in the local store. */
final class LocalGroupKeyRanges {

  private final GroupRanges ranges;
  private final List<Index> indices;

  LocalGroupKeyRanges(ReplicationGroupBackingStore store, GroupRanges ranges) {
    this.ranges = ranges;
    this.indices = ranges.ranges().stream().map(owned -> store.index(owned.index())).toList();
  }

  int count() {
    return indices.size();
  }

  Index index(int range) {
    return indices.get(range);
  }

  KeyRange range(int range) {
    return ranges.ranges().get(range).range();
  }

  /** Looks up one of the ranges' indices by name. */
  Index index(String name) {
    for (Index index : indices) {
      if (index.name().equals(name)) {
        return index;
      }
    }
    throw new IllegalArgumentException("the replication group owns no index " + name);
  }

  /** Estimates the size of the group's state. */
  long bytesIn(ReplicationGroupBackingStore store) {
    return IntStream.range(0, count()).mapToLong(i -> store.tableBytes(index(i), range(i))).sum();
  }

  /** Removes all keys of all ranges. */
  void delete(WriteBatch batch) {
    for (int i = 0; i < indices.size(); i++) {
      delete(batch, i);
    }
  }

  /** Removes all keys of a range. */
  void delete(WriteBatch batch, int number) {
    batch.deleteRange(index(number), range(number));
  }

  /** Adds a snapshot chunk's keys and values to the batch. */
  void put(WriteBatch batch, byte[] chunk) {
    SnapshotChunkFormat.decode(chunk, ranges, indices, batch);
  }

  /** Adds a replicated batch's operations to the batch. */
  void add(WriteBatch batch, byte[] portable) {
    PortableBatchCodec.addTo(batch, portable, ranges, this::index);
  }
}
