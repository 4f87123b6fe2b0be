package io.troupe.lsm;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * The part of a store to export: everything, or key ranges of some indices.
 *
 * @param parts disjoint ranges, ordered by index and key; empty means everything
 */
public record Selection(List<Part> parts) {

  private static final Comparator<Part> ORDER =
      Comparator.comparingInt((Part part) -> part.index().id())
          .thenComparing(part -> part.range().from(), Arrays::compareUnsigned);

  /** A range of an index. */
  public record Part(Index index, KeyRange range) {}

  public Selection {
    parts = parts.stream().sorted(ORDER).toList();
    for (int i = 1; i < parts.size(); i++) {
      Part before = parts.get(i - 1);
      Part part = parts.get(i);
      if (before.index().equals(part.index())
          && (before.range().to().isEmpty()
              || Arrays.compareUnsigned(before.range().to().get(), part.range().from()) > 0)) {
        throw new IllegalArgumentException("ranges of index " + part.index().name() + " overlap");
      }
    }
  }

  /** Selects all keys of all indices. */
  public static Selection all() {
    return new Selection(List.of());
  }

  /** A whole index. */
  public static Selection of(Index index) {
    return of(index, KeyRange.all());
  }

  /** A range of an index. */
  public static Selection of(Index index, KeyRange range) {
    return new Selection(List.of(new Part(index, range)));
  }

  /**
   * Returns this selection plus a range of an index.
   *
   * @throws IllegalArgumentException if everything is already selected, or the range overlaps
   *     another
   */
  public Selection and(Index index, KeyRange range) {
    if (parts.isEmpty()) {
      throw new IllegalArgumentException(
          "cannot add a key range: the selection already covers the whole store");
    }
    List<Part> more = new ArrayList<>(parts);
    more.add(new Part(index, range));
    return new Selection(more);
  }
}
