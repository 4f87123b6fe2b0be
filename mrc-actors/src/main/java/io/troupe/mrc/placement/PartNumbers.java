package io.troupe.mrc.placement;

import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Numbers a file's new parts. A number is unique only within a store, so a file can use any number
 * of stores. Growth and migration have separate ranges, because the layout does not show the
 * targets of running migrations. Both cycle with the layout's version, so an id is rarely used
 * again. Pure.
 */
public final class PartNumbers {
  private static final int FOR_GROWTH = FileId.FIRST_MIGRATED_PART - 1;
  private static final int FOR_MIGRATION = FileId.MAX_PART - FOR_GROWTH;

  private PartNumbers() {}

  /** Returns the part that the next extension gives a store which has none. */
  public static OsdId forGrowth(ReplicaLocationList layout, OsdId store) {
    return store.inPart(1 + layout.version() % FOR_GROWTH);
  }

  public static boolean isFromGrowth(OsdId part) {
    return part.part() > 0 && part.part() <= FOR_GROWTH;
  }

  /** Whether an earlier extension may have used the number of {@link #forGrowth}. */
  public static boolean hasWrapped(ReplicaLocationList layout) {
    return layout.version() >= FOR_GROWTH;
  }

  /** Returns a part's id after a move, if the store can take it. Older clients know only part 0. */
  public static Optional<OsdId> forMove(ReplicaLocationList layout, OsdId from, OsdId store) {
    return from.part() == 0 && !layout.has(store)
        ? Optional.of(store)
        : forSplit(layout, from, store).filter(_ -> layout.isSpread());
  }

  /** Returns the id for a range of a part, if the store can take it. */
  public static Optional<OsdId> forSplit(ReplicaLocationList layout, OsdId from, OsdId store) {
    if (store.equals(from.store()) || !store.canNameParts()) {
      return Optional.empty();
    }
    return IntStream.range(0, FOR_MIGRATION)
        .mapToObj(
            i -> store.inPart(FileId.FIRST_MIGRATED_PART + (layout.version() + i) % FOR_MIGRATION))
        .filter(part -> !layout.has(part))
        .findFirst();
  }
}
