package io.troupe.lsm;

import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.MergeCursor;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SkipList;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.range.MemtableRangeTombstones;
import io.troupe.lsm.table.OpenSstableCache;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Opens merged cursors over a view's memtables and tables for one key range. A cursor begins at
 * either end of the range, or inside it to skip a range tombstone.
 */
final class MergeCursorFactory {

  /**
   * A start position: {@code past} for sources that are entirely older than the range tombstone,
   * {@code at} for the others.
   */
  private record SeekTarget(byte @Nullable [] at, byte @Nullable [] past, long olderThan) {
    byte @Nullable [] of(long highestSequence) {
      return highestSequence < olderThan ? past : at;
    }
  }

  private final OpenSstableCache tables;
  private final StoreReadView view;
  private final int index;
  private final KeyRange range;
  private final byte @Nullable [] to;

  MergeCursorFactory(OpenSstableCache tables, StoreReadView view, int index, KeyRange range) {
    this.tables = tables;
    this.view = view;
    this.index = index;
    this.range = range;
    this.to = range.to().orElse(null);
  }

  /** Returns the range tombstones that overlap the key range. */
  FragmentedRangeTombstones ranges() throws IOException {
    List<FragmentedRangeTombstones> found = new ArrayList<>();
    add(found, view.active());
    for (Memtable frozen : view.frozen()) {
      add(found, frozen);
    }
    if (view.version().hasRanges(index)) {
      for (List<SstableMetadata> level : view.version().levels(index)) {
        for (SstableMetadata table : level) {
          if (table.ranges() > 0 && overlapsRange(table)) {
            found.add(tables.ranges(table.number()).within(range.from(), to));
          }
        }
      }
    }
    return found.isEmpty()
        ? FragmentedRangeTombstones.NONE
        : FragmentedRangeTombstones.union(found);
  }

  /** Opens a cursor at the start of the range. */
  EntryCursor ascending() throws IOException {
    return merged(new SeekTarget(range.from(), null, 0), false);
  }

  /**
   * Opens a cursor at {@code from}. Sources older than the tombstone start at its end, {@code
   * past}.
   */
  EntryCursor ascending(byte[] from, byte[] past, long olderThan) throws IOException {
    return merged(new SeekTarget(from, past, olderThan), false);
  }

  /** Opens a reverse cursor at the end of the range. */
  EntryCursor descending() throws IOException {
    return merged(new SeekTarget(to, null, 0), true);
  }

  /**
   * Opens a reverse cursor below {@code before}. Sources older than the tombstone start below its
   * first key, {@code past}.
   */
  EntryCursor descending(byte[] before, byte[] past, long olderThan) throws IOException {
    return merged(new SeekTarget(before, past, olderThan), true);
  }

  private void add(List<FragmentedRangeTombstones> found, Memtable memtable) {
    MemtableRangeTombstones ranges = memtable.ranges(index);
    if (ranges != null) {
      for (FragmentedRangeTombstones list : ranges.lists()) {
        found.add(list.within(range.from(), to));
      }
    }
  }

  private EntryCursor merged(SeekTarget seekTarget, boolean descending) throws IOException {
    List<EntryCursor> sources = new ArrayList<>();
    add(
        sources,
        view.active(),
        seekTarget.at(),
        descending); // may receive newer entries at any time
    for (Memtable frozen : view.frozen()) {
      add(sources, frozen, seekTarget.of(frozen.lastSequence()), descending);
    }
    List<List<SstableMetadata>> levels = view.version().levels(index);
    for (SstableMetadata table : levels.get(0)) {
      if (overlapsRange(table) && reaches(table, seekTarget, descending)) {
        sources.add(new LevelCursor(List.of(table), seekTarget, descending));
      }
    }
    for (int level = 1; level < LsmTreeVersion.LEVELS; level++) {
      List<SstableMetadata> sorted = levels.get(level);
      List<SstableMetadata> wanted = new ArrayList<>();
      for (int i = LsmTreeVersion.firstReaching(sorted, range.from());
          i < sorted.size() && overlapsRange(sorted.get(i));
          i++) {
        if (reaches(sorted.get(i), seekTarget, descending)) {
          wanted.add(sorted.get(i));
        }
      }
      if (!wanted.isEmpty()) {
        sources.add(new LevelCursor(wanted, seekTarget, descending));
      }
    }
    return sources.size() == 1 ? sources.getFirst() : new MergeCursor(sources, descending);
  }

  private boolean overlapsRange(SstableMetadata table) {
    byte[] end = to;
    return !table.endsBefore(range.from())
        && (end == null || Arrays.compareUnsigned(table.smallest(), end) < 0);
  }

  private static boolean reaches(SstableMetadata table, SeekTarget seekTarget, boolean descending) {
    byte @Nullable [] key = seekTarget.of(table.highestSequence());
    return key == null
        || (descending
            ? Arrays.compareUnsigned(table.smallest(), key) < 0
            : !table.endsBefore(key));
  }

  private void add(
      List<EntryCursor> sources, Memtable memtable, byte @Nullable [] key, boolean descending) {
    SkipList list = memtable.list(index);
    if (list == null) {
      return;
    }
    if (!descending) {
      sources.add(list.ascending(key == null ? range.from() : key));
    } else {
      sources.add(key == null ? list.descending() : list.descending(key));
    }
  }

  /** Concatenates consecutive tables, opening each on demand. */
  private final class LevelCursor implements EntryCursor {
    private final List<SstableMetadata> level;
    private final SeekTarget seekTarget;
    private final boolean descending;
    private int opened;
    private @Nullable EntryCursor current;

    LevelCursor(List<SstableMetadata> level, SeekTarget seekTarget, boolean descending) {
      this.level = level;
      this.seekTarget = seekTarget;
      this.descending = descending;
    }

    @Override
    public boolean next() throws IOException {
      while (true) {
        EntryCursor table = current;
        if (table != null && table.next()) {
          return true;
        }
        if (opened == level.size()) {
          return false;
        }
        if (table != null) {
          table.close();
        }
        current = open(level.get(descending ? level.size() - 1 - opened : opened));
        opened++;
      }
    }

    private EntryCursor open(SstableMetadata table) throws IOException {
      byte[] key = seekTarget.of(table.highestSequence());
      if (!descending) {
        return tables.ascending(table.number(), key == null ? range.from() : key, true);
      }
      return key == null
          ? tables.descending(table.number())
          : tables.descending(table.number(), key);
    }

    @Override
    public EntryCursor current() {
      return table();
    }

    @Override
    public byte[] keyBuffer() {
      return table().keyBuffer();
    }

    @Override
    public int keyLength() {
      return table().keyLength();
    }

    @Override
    public long sequence() {
      return table().sequence();
    }

    @Override
    public byte kind() {
      return table().kind();
    }

    @Override
    public MemorySegment valueMemory() {
      return table().valueMemory();
    }

    @Override
    public long valueOffset() {
      return table().valueOffset();
    }

    @Override
    public int valueLength() {
      return table().valueLength();
    }

    @Override
    public void close() {
      EntryCursor table = current;
      if (table != null) {
        table.close();
      }
    }

    private EntryCursor table() {
      EntryCursor table = current;
      if (table == null) {
        throw new IllegalStateException("the cursor is not on an entry");
      }
      return table;
    }
  }
}
