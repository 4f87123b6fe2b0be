package io.troupe.lsm.group;

import io.troupe.lsm.KeyRange;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The key ranges that a group owns. They are the same on every member, and disjoint from those of
 * other groups in the store.
 */
public record GroupRanges(List<Owned> ranges) {

  /**
   * A range of keys of an index.
   *
   * @param index its name, since ids differ from store to store
   */
  public record Owned(String index, KeyRange range) {}

  /** Limited by the 16-bit range number in snapshot chunks. */
  static final int MAX_RANGES = 0xffff;

  public GroupRanges {
    ranges = List.copyOf(ranges);
    if (ranges.isEmpty() || ranges.size() > MAX_RANGES) {
      throw new IllegalArgumentException(
          "a replication group cannot own " + ranges.size() + " key ranges");
    }
    for (Owned owned : ranges) {
      if (owned.index().startsWith(ReplicatedLogStore.RESERVED)) {
        throw new IllegalArgumentException("index " + owned.index() + " is reserved");
      }
    }
  }

  /** Whether a key belongs to the group. */
  boolean owns(String index, byte[] key) {
    for (Owned owned : ranges) {
      if (owned.index().equals(index) && owned.range().contains(key)) {
        return true;
      }
    }
    return false;
  }

  boolean ownsPartOf(String index) {
    for (Owned owned : ranges) {
      if (owned.index().equals(index)) {
        return true;
      }
    }
    return false;
  }

  /** Whether all keys in [from, to) belong to the group. */
  boolean owns(String index, byte[] from, byte[] to) {
    for (Owned owned : ranges) {
      Optional<byte[]> end = owned.range().to();
      if (owned.index().equals(index)
          && owned.range().contains(from)
          && (end.isEmpty() || Arrays.compareUnsigned(to, end.get()) <= 0)) {
        return true;
      }
    }
    return false;
  }
}
