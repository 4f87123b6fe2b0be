package io.troupe.lsm.tool;

import io.troupe.lsm.compaction.CompactionVersionFilter;
import io.troupe.lsm.compaction.LowerLevelKeyProbe;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.ForwardingCursor;
import io.troupe.lsm.entry.MergeCursor;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.table.BlockCache;
import io.troupe.lsm.table.OpenSstableCache;
import io.troupe.lsm.table.SstableDefaultSettings;
import io.troupe.lsm.table.SstableWriter;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Merges tables of an index whose levels are unknown into sorted, disjoint tables, ordering
 * versions by sequence number.
 */
final class RepairSstableMerger implements AutoCloseable {

  private static final long[] NO_SNAPSHOTS = {};
  private static final long CACHE_BYTES = 8L << 20;

  private final OpenSstableCache cache;

  RepairSstableMerger(Disk disk) {
    this.cache =
        new OpenSstableCache(
            disk,
            new BlockCache(CACHE_BYTES),
            SstableDefaultSettings.MAX_OPEN_TABLES,
            LsmNativeMemoryBudget.unlimited());
  }

  /**
   * Finds the redundant tables among those given.
   *
   * @param rewritten maps the original numbers of rewritten tables to their new ones
   */
  SupersededSstableFinder.Result findSuperseded(List<Long> before, Map<Long, Long> rewritten)
      throws IOException {
    return SupersededSstableFinder.find(
        new SupersededSstableFinder.Source() {
          @Override
          public EntryCursor open() throws IOException {
            return merged(currentNumbers(before, rewritten), before);
          }

          @Override
          public long table(EntryCursor cursor) {
            return ((TableTaggedCursor) cursor.current()).table;
          }

          @Override
          public FragmentedRangeTombstones ranges(Set<Long> without) throws IOException {
            List<Long> others =
                before.stream().filter(number -> !without.contains(number)).toList();
            return RepairSstableMerger.this.ranges(currentNumbers(others, rewritten));
          }
        });
  }

  /** Translates original table numbers to current ones. */
  static List<Long> currentNumbers(List<Long> before, Map<Long, Long> rewritten) {
    return before.stream().map(number -> rewritten.getOrDefault(number, number)).toList();
  }

  /** Writes tables for the last level. */
  List<SstableMetadata> write(List<Long> numbers, int index, RepairSstableFactory tables)
      throws IOException {
    List<SstableMetadata> written = new ArrayList<>();
    SstableWriter writer = null;
    try (var retained =
        new CompactionVersionFilter(
            new DeduplicatingCursor(merged(numbers, numbers)),
            NO_SNAPSHOTS,
            ranges(numbers),
            new LowerLevelKeyProbe(
                LsmTreeVersion.empty(), index, -1, (table, key, length) -> false))) {
      while (retained.next()) {
        if (writer != null
            && writer.bytes() >= SstableDefaultSettings.TABLE_BYTES
            && !writer.endsWith(retained.keyBuffer(), retained.keyLength())) {
          written.add(writer.finish());
          writer.close();
          writer = null;
        }
        if (writer == null) {
          writer = tables.createWriter(index);
        }
        writer.add(retained);
      }
      if (writer != null) {
        written.add(writer.finish());
      }
    } finally {
      if (writer != null) {
        writer.close();
      }
    }
    return written;
  }

  @Override
  public void close() throws IOException {
    cache.close();
  }

  private FragmentedRangeTombstones ranges(List<Long> numbers) throws IOException {
    List<FragmentedRangeTombstones> lists = new ArrayList<>();
    for (long number : numbers) {
      lists.add(cache.ranges(number));
    }
    return FragmentedRangeTombstones.union(lists);
  }

  private EntryCursor merged(List<Long> numbers, List<Long> originalNumbers) throws IOException {
    List<MergeCursor.Opening> sources = new ArrayList<>();
    for (int i = 0; i < numbers.size(); i++) {
      long number = numbers.get(i);
      long from = originalNumbers.get(i);
      sources.add(() -> new TableTaggedCursor(from, cache.ascending(number, new byte[0], false)));
    }
    return MergeCursor.opened(sources, false);
  }

  /** A cursor that remembers which table it reads. */
  private static final class TableTaggedCursor extends ForwardingCursor {
    private final long table;

    TableTaggedCursor(long table, EntryCursor source) {
      super(source);
      this.table = table;
    }
  }
}
