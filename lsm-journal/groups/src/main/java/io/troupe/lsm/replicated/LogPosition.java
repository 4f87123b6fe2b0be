package io.troupe.lsm.replicated;

import java.util.Comparator;

/**
 * A log position, ordered by epoch and then by index. Of two logs, the one that ends at the greater
 * position has every entry that may have been acknowledged.
 *
 * @param epoch the entry's epoch; 0 before the first entry
 * @param index the entry's index, starting at 1; 0 before the first entry
 */
public record LogPosition(long epoch, long index) implements Comparable<LogPosition> {

  public static final LogPosition START = new LogPosition(0, 0);

  private static final Comparator<LogPosition> ORDER =
      Comparator.comparingLong(LogPosition::epoch).thenComparingLong(LogPosition::index);

  @Override
  public int compareTo(LogPosition other) {
    return ORDER.compare(this, other);
  }
}
