package io.troupe.lsm.replicated;

import java.util.Comparator;

/**
 * A log position, ordered by epoch and then by index. Of two logs, the one that ends at the greater
 * position has every entry that may have been acknowledged.
 *
 * @param epoch the entry's epoch; 0 before the first entry
 * @param index the entry's index, starting at 1; 0 before the first entry
 */
public record Position(long epoch, long index) implements Comparable<Position> {

  public static final Position START = new Position(0, 0);

  private static final Comparator<Position> ORDER =
      Comparator.comparingLong(Position::epoch).thenComparingLong(Position::index);

  @Override
  public int compareTo(Position other) {
    return ORDER.compare(this, other);
  }
}
