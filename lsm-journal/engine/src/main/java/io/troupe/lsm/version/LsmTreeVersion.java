package io.troupe.lsm.version;

import io.troupe.lsm.Index;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An immutable set of a store's live tables, and the log position that they cover.
 *
 * <p>Level 0 of an index holds flushed memtables, newest first, with overlapping keys. On each
 * deeper level, tables are sorted by key and disjoint. A key's versions on one level are newer than
 * those on deeper levels.
 */
public final class LsmTreeVersion {

  /** Levels of an index, level 0 included. */
  public static final int LEVELS = 7;

  private static final Comparator<SstableMetadata> NEWEST_FIRST =
      Comparator.comparingLong(SstableMetadata::highestSequence)
          .thenComparingLong(SstableMetadata::number)
          .reversed();
  private static final Comparator<SstableMetadata> BY_KEY =
      Comparator.comparing(SstableMetadata::smallest, Arrays::compareUnsigned);
  private static final List<List<SstableMetadata>> NO_TABLES =
      Stream.generate(List::<SstableMetadata>of).limit(LEVELS).toList();

  private final List<Index> indices;
  private final List<List<List<SstableMetadata>>> tables; // by index id, level
  private final long flushedSequence;
  private final long walFrom;
  private final long nextFile;
  private final BitSet indicesWithRanges; // indices whose tables have range tombstones
  private final int maxLevel0;

  private LsmTreeVersion(
      List<Index> indices,
      List<List<List<SstableMetadata>>> tables,
      long flushedSequence,
      long walFrom,
      long nextFile) {
    this.indices = indices;
    this.tables = tables;
    this.flushedSequence = flushedSequence;
    this.walFrom = walFrom;
    this.nextFile = nextFile;
    this.maxLevel0 = tables.stream().mapToInt(levels -> levels.get(0).size()).max().orElse(0);
    this.indicesWithRanges = new BitSet();
    for (SstableMetadata table : all()) {
      if (table.ranges() > 0) {
        indicesWithRanges.set(table.index());
      }
    }
  }

  /** Returns the version of an empty store. */
  public static LsmTreeVersion empty() {
    return new LsmTreeVersion(List.of(), List.of(), 0, 1, 1);
  }

  /** Returns the indices declared in the manifest. */
  public List<Index> indices() {
    return indices;
  }

  /** One more than the highest index id with tables. */
  public int indexCount() {
    return tables.size();
  }

  /** The tables of a level of an index. */
  public List<SstableMetadata> level(int index, int level) {
    return levels(index).get(level);
  }

  /** The tables of all levels of an index. */
  public List<List<SstableMetadata>> levels(int index) {
    return index < tables.size() ? tables.get(index) : NO_TABLES;
  }

  /** Whether any table of an index has range tombstones. */
  public boolean hasRanges(int index) {
    return indicesWithRanges.get(index);
  }

  /** Every table. */
  public List<SstableMetadata> all() {
    return tables.stream().flatMap(List::stream).flatMap(List::stream).toList();
  }

  /** All batches up to this sequence number are in tables. */
  public long flushedSequence() {
    return flushedSequence;
  }

  /** Returns the first log segment that recovery needs. */
  public long walFrom() {
    return walFrom;
  }

  /** Returns the next unused file number. */
  public long nextFile() {
    return nextFile;
  }

  /** The largest number of tables on level 0 of any index. */
  public int maxLevel0() {
    return maxLevel0;
  }

  /** The size of the tables of a level of an index. */
  public long bytes(int index, int level) {
    long bytes = 0;
    for (SstableMetadata table : level(index, level)) {
      bytes += table.bytes();
    }
    return bytes;
  }

  /** Returns a level's tables that overlap a key range, in key order except on level 0. */
  public List<SstableMetadata> overlapping(int index, int level, SstableKeyRange span) {
    List<SstableMetadata> tables = level(index, level);
    if (level == 0) {
      return tables.stream().filter(table -> table.span().overlaps(span)).toList();
    }
    int from = firstReaching(tables, span.smallest());
    int to = from;
    while (to < tables.size() && !span.endsBefore(tables.get(to).smallest())) {
      to++;
    }
    return tables.subList(from, to);
  }

  /** Returns the position of the first table in a sorted list that does not end before the key. */
  public static int firstReaching(List<SstableMetadata> sorted, byte[] key) {
    int low = 0;
    int high = sorted.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (sorted.get(middle).endsBefore(key)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns the version that results from an edit. */
  public LsmTreeVersion apply(VersionEdit edit) {
    List<Index> names = new ArrayList<>(indices);
    names.addAll(edit.declared());
    List<List<List<SstableMetadata>>> changed = new ArrayList<>(tables);
    for (VersionEdit.Added added : edit.added()) {
      while (changed.size() <= added.table().index()) {
        changed.add(NO_TABLES);
      }
    }
    for (int index = 0; index < changed.size(); index++) {
      int id = index;
      boolean touched =
          edit.added().stream().anyMatch(a -> a.table().index() == id)
              || edit.removed().stream().anyMatch(r -> r.index() == id);
      if (touched) {
        changed.set(id, applyToLevels(changed.get(id), id, edit));
      }
    }
    return new LsmTreeVersion(
        List.copyOf(names),
        List.copyOf(changed),
        Math.max(flushedSequence, edit.flushedSequence()),
        Math.max(walFrom, edit.walFrom()),
        Math.max(nextFile, edit.nextFile()));
  }

  /** Returns the edit that builds this version from the empty one. */
  public VersionEdit asEdit() {
    List<VersionEdit.Added> added = new ArrayList<>();
    for (List<List<SstableMetadata>> levels : tables) {
      for (int level = 0; level < LEVELS; level++) {
        for (SstableMetadata table : levels.get(level)) {
          added.add(new VersionEdit.Added(level, table));
        }
      }
    }
    return new VersionEdit(indices, added, List.of(), flushedSequence, walFrom, nextFile);
  }

  private static List<List<SstableMetadata>> applyToLevels(
      List<List<SstableMetadata>> levels, int index, VersionEdit edit) {
    List<List<SstableMetadata>> result = new ArrayList<>(LEVELS);
    for (int level = 0; level < LEVELS; level++) {
      int currentLevel = level;
      Set<Long> removed =
          edit.removed().stream()
              .filter(r -> r.index() == index && r.level() == currentLevel)
              .map(VersionEdit.Removed::number)
              .collect(Collectors.toSet());
      List<SstableMetadata> tables = new ArrayList<>(levels.get(level));
      int before = tables.size();
      tables.removeIf(table -> removed.contains(table.number()));
      if (before - tables.size() != removed.size()) {
        throw new IllegalStateException(
            "a manifest edit removes a table that level " + level + " does not have");
      }
      edit.added().stream()
          .filter(a -> a.table().index() == index && a.level() == currentLevel)
          .map(VersionEdit.Added::table)
          .forEach(tables::add);
      tables.sort(level == 0 ? NEWEST_FIRST : BY_KEY);
      if (level > 0) {
        checkDisjoint(tables, level);
      }
      result.add(List.copyOf(tables));
    }
    return List.copyOf(result);
  }

  private static void checkDisjoint(List<SstableMetadata> tables, int level) {
    for (int i = 1; i < tables.size(); i++) {
      if (!tables.get(i - 1).endsBefore(tables.get(i).smallest())) {
        throw new IllegalStateException("tables overlap on level " + level);
      }
    }
  }
}
