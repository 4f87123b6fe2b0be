package io.troupe.lsm.tool;

import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/**
 * Identifies, without a manifest, the leftover inputs of a finished compaction or the outputs of an
 * unfinished one. Live tables never share a version, so two tables that do are a compaction's input
 * (the lower number) and its output. One side suffices if it has every key's newest version, except
 * for deleted keys that the compaction could drop because no lower level had them.
 */
final class SupersededSstableFinder {

  /** Provides the merged entries of the tables, each with its origin. */
  interface Source {
    EntryCursor open() throws IOException;

    /** Returns the current entry's table number from before the repair. */
    long table(EntryCursor cursor);

    /** Returns the range tombstones of all tables except those given. */
    FragmentedRangeTombstones ranges(Set<Long> without) throws IOException;
  }

  /**
   * The result of the analysis.
   *
   * @param unneeded tables that can be dropped without loss
   * @param ambiguous whether tables share versions but it is unknown if the compaction finished. If
   *     it did, an input that is already gone may have held tombstones for the others' data
   */
  record Result(Set<Long> unneeded, boolean ambiguous) {}

  private SupersededSstableFinder() {}

  static Result find(Source source) throws IOException {
    Set<Long> inputs = new HashSet<>();
    Set<Long> outputs = new HashSet<>();
    try (EntryCursor cursor = source.open()) {
      byte[] key = new byte[0];
      long sequence = -1;
      long table = 0;
      while (cursor.next()) {
        long currentTable = source.table(cursor);
        if (sequence == cursor.sequence()
            && InternalKeyOrder.same(key, key.length, cursor.keyBuffer(), cursor.keyLength())) {
          inputs.add(Math.min(currentTable, table));
          outputs.add(Math.max(currentTable, table));
        } else {
          key = cursor.copyKey();
          sequence = cursor.sequence();
        }
        table = currentTable;
      }
    }
    if (inputs.isEmpty()) {
      return new Result(Set.of(), false);
    }
    if (isCompleteWithout(inputs, source)) {
      return new Result(Set.copyOf(inputs), false);
    }
    return new Result(isCompleteWithout(outputs, source) ? Set.copyOf(outputs) : Set.of(), true);
  }

  private static boolean isCompleteWithout(Set<Long> excluded, Source source) throws IOException {
    FragmentedRangeTombstones ranges = source.ranges(Set.of());
    FragmentedRangeTombstones retained = source.ranges(excluded);
    try (EntryCursor cursor = source.open()) {
      byte[] key = new byte[0];
      long newest = 0;
      boolean deleted = false; // the newest version is a tombstone or range-deleted
      boolean found = true; // the remaining tables have the newest version
      boolean older = false; // the remaining tables have some version
      while (cursor.next()) {
        if (!InternalKeyOrder.same(key, key.length, cursor.keyBuffer(), cursor.keyLength())) {
          if (!found && (older || !deleted)) {
            return false;
          }
          key = cursor.copyKey();
          newest = cursor.sequence();
          deleted =
              cursor.kind() == LsmEntryType.DELETE
                  || ranges.newest(key, key.length, Long.MAX_VALUE) > newest;
          found = false;
          older = false;
        }
        if (!excluded.contains(source.table(cursor))) {
          if (!older
              && ranges.newest(key, key.length, Long.MAX_VALUE) > cursor.sequence()
              && retained.newest(key, key.length, Long.MAX_VALUE) < cursor.sequence()) {
            return false; // only an excluded table deletes this version
          }
          older = true;
          found |= cursor.sequence() == newest;
        }
      }
      return found || (deleted && !older);
    }
  }
}
