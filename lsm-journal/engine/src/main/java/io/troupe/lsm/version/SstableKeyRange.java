package io.troupe.lsm.version;

import java.util.Arrays;
import java.util.List;

/**
 * The key range of one or more tables.
 *
 * @param smallest the inclusive lower bound
 * @param largest the upper bound
 * @param openEnd whether the upper bound is exclusive
 */
public record SstableKeyRange(byte[] smallest, byte[] largest, boolean openEnd) {

  /** Returns the smallest range that covers a non-empty list of tables. */
  public static SstableKeyRange around(List<SstableMetadata> tables) {
    SstableKeyRange span = tables.getFirst().span();
    for (int i = 1; i < tables.size(); i++) {
      span = span.with(tables.get(i).span());
    }
    return span;
  }

  /** Returns the smallest range that covers this one and another. */
  public SstableKeyRange with(SstableKeyRange other) {
    int order = Arrays.compareUnsigned(largest, other.largest);
    SstableKeyRange last = order > 0 ? this : order < 0 || openEnd ? other : this;
    return new SstableKeyRange(
        Arrays.compareUnsigned(smallest, other.smallest) <= 0 ? smallest : other.smallest,
        last.largest,
        last.openEnd);
  }

  /** Whether any key belongs to both. */
  public boolean overlaps(SstableKeyRange other) {
    return !endsBefore(other.smallest) && !other.endsBefore(smallest);
  }

  /** Whether the whole range lies below the key. */
  public boolean endsBefore(byte[] key) {
    int order = Arrays.compareUnsigned(largest, key);
    return order < 0 || (order == 0 && openEnd);
  }
}
