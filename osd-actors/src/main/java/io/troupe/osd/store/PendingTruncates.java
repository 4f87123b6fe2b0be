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
 * @param snapshot the newest snapshot that precedes them, or 0
 */
record PendingTruncates(List<Truncate> pending, int snapshot) {
  /** Further truncates wait until the objects of these are purged. */
  static final int MAX_PENDING = 8;

  static final PendingTruncates NONE = new PendingTruncates(List.of(), 0);

  /** Later than all epochs. */
  static final int DELETE_EPOCH = Integer.MAX_VALUE;

  /**
   * One truncate.
   *
   * @param from the first object that it removed
   * @param epoch objects created in an earlier epoch are removed
   */
  record Truncate(long from, int epoch) {}

  PendingTruncates {
    pending = List.copyOf(pending);
  }

  /** Whether a pending truncate has removed an object that is still in the index. */
  boolean isTruncated(long object, int creationEpoch) {
    for (Truncate c : pending) {
      if (object >= c.from() && creationEpoch < c.epoch()) {
        return true;
      }
    }
    return false;
  }

  /** Adds a truncate with the newest epoch, which follows the given snapshot. */
  PendingTruncates plus(long from, int epoch, int lastSnapshot) {
    List<Truncate> all = new ArrayList<>(pending);
    all.removeIf(c -> c.from() >= from); // the new truncate covers these
    all.add(new Truncate(from, epoch));
    return new PendingTruncates(
        all, pending.isEmpty() ? lastSnapshot : Math.min(snapshot, lastSnapshot));
  }

  boolean isEmpty() {
    return pending.isEmpty();
  }

  /**
   * Whether the file was deleted or has migrated, so that its preserved versions are purged too.
   */
  boolean removesFile() {
    return !pending.isEmpty() && pending.getLast().epoch() == DELETE_EPOCH;
  }

  boolean isFull() {
    return pending.size() >= MAX_PENDING;
  }

  /** Returns the lowest object that may be truncated. */
  long first() {
    return pending.isEmpty() ? Long.MAX_VALUE : pending.getFirst().from();
  }
}
