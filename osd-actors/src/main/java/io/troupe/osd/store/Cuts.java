package io.troupe.osd.store;

import java.util.ArrayList;
import java.util.List;

/**
 * Committed truncates whose objects are still in the index. These objects count as deleted, and are
 * purged in steps. An object written since is recognized by its creation epoch. A delete is a
 * truncate to zero with the highest possible epoch.
 *
 * @param pending ascending by epoch and by object; a truncate replaces earlier ones that removed
 *     less
 */
record Cuts(List<Cut> pending) {
  /** Further truncates wait until the objects of these are purged. */
  static final int MOST = 8;

  static final Cuts NONE = new Cuts(List.of());

  /** Later than all epochs. */
  static final int DELETE = Integer.MAX_VALUE;

  /**
   * One truncate.
   *
   * @param from the first object that it removed
   * @param epoch objects created in an earlier epoch are removed
   */
  record Cut(long from, int epoch) {}

  Cuts {
    pending = List.copyOf(pending);
  }

  /** Whether a pending truncate has removed an object that is still in the index. */
  boolean isGone(long object, int begunIn) {
    for (Cut c : pending) {
      if (object >= c.from() && begunIn < c.epoch()) {
        return true;
      }
    }
    return false;
  }

  /** Adds a truncate with the newest epoch. */
  Cuts and(long from, int epoch) {
    List<Cut> all = new ArrayList<>(pending);
    all.removeIf(c -> c.from() >= from); // the new truncate covers these
    all.add(new Cut(from, epoch));
    return new Cuts(all);
  }

  boolean areNone() {
    return pending.isEmpty();
  }

  boolean areMost() {
    return pending.size() >= MOST;
  }

  /** Returns the lowest object that may be truncated. */
  long first() {
    return pending.isEmpty() ? Long.MAX_VALUE : pending.getFirst().from();
  }
}
