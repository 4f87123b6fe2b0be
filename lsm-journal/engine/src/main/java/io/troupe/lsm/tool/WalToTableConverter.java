package io.troupe.lsm.tool;

import io.troupe.lsm.compaction.CompactionVersionFilter;
import io.troupe.lsm.compaction.LowerLevelKeyProbe;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.entry.MergeCursor;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SkipList;
import io.troupe.lsm.memtable.SlabPool;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.range.MemtableRangeTombstones;
import io.troupe.lsm.range.RangeTombstone;
import io.troupe.lsm.table.SstableWriter;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.VersionEdit;
import io.troupe.lsm.wal.WalFormat;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.util.List;

/** Converts salvaged log frames to level-0 tables, as memtable flushes would have. */
final class WalToTableConverter {

  private static final long MEMTABLE_BYTES = 16L << 20;

  private static final long[] NO_SNAPSHOTS = {};

  private final StoreRepairPlan.LogConversion log;
  private final RepairSstableFactory tables;
  private final SlabPool slabs = new SlabPool(MEMTABLE_BYTES, LsmNativeMemoryBudget.unlimited());
  private LsmTreeVersion version;
  private Memtable memtable;

  private WalToTableConverter(
      StoreRepairPlan.LogConversion log, RepairSstableFactory tables, LsmTreeVersion version) {
    this.log = log;
    this.tables = tables;
    this.version = version;
    this.memtable = new Memtable(0, slabs);
  }

  /**
   * Returns the version with the new tables added. The tables are synced, but the directory is not.
   */
  static LsmTreeVersion write(
      Disk disk,
      StoreRepairPlan.LogConversion log,
      RepairSstableFactory tables,
      LsmTreeVersion version)
      throws IOException {
    var writing = new WalToTableConverter(log, tables, version);
    DamagedWalReader.visit(disk, log.frames(), writing::batch);
    writing.flush();
    return writing.version;
  }

  private void batch(long sequence, int epoch, WriteBatchCodec operations) throws IOException {
    while (operations.next()) {
      byte kind = operations.kind();
      if (kind == WalFormat.DECLARE || !log.isNew(operations.index(), sequence)) {
        continue;
      }
      if (!LsmEntryType.isKnown(kind) && kind != WriteBatchCodec.DELETE_RANGE) {
        throw new IOException("batch " + sequence + " has an operation of unknown kind " + kind);
      }
      memtable.put(operations, sequence);
    }
    memtable.wrote(sequence);
    if (memtable.bytes() >= MEMTABLE_BYTES) {
      flush();
    }
  }

  private void flush() throws IOException {
    for (int index = 0; index < memtable.indices(); index++) {
      SkipList list = memtable.list(index);
      MemtableRangeTombstones growing = memtable.ranges(index);
      if (list != null || growing != null) {
        flush(
            index,
            list == null ? new MergeCursor(List.of(), false) : list.ascending(new byte[0]),
            growing == null ? FragmentedRangeTombstones.NONE : growing.all());
      }
    }
    memtable.retain();
    memtable.release();
    memtable = new Memtable(0, slabs);
  }

  private void flush(int index, EntryCursor entries, FragmentedRangeTombstones ranges)
      throws IOException {
    // Filters are not consulted, so every tombstone that might hide data is kept.
    FragmentedRangeTombstones retained =
        CompactionVersionFilter.ranges(ranges, NO_SNAPSHOTS, lowerLevels(index));
    SstableWriter writer = null;
    try (var filtered =
        new CompactionVersionFilter(entries, NO_SNAPSHOTS, ranges, lowerLevels(index))) {
      while (filtered.next()) {
        if (writer == null) {
          writer = tables.createWriter(index);
        }
        writer.add(filtered);
      }
      if (!retained.isEmpty()) {
        if (writer == null) {
          writer = tables.createWriter(index);
        }
        for (RangeTombstone range : retained.all()) {
          writer.addRange(range.from(), range.to(), range.sequence());
        }
      }
      if (writer != null) {
        version =
            version.apply(
                new VersionEdit(
                    List.of(),
                    List.of(new VersionEdit.Added(0, writer.finish())),
                    List.of(),
                    0,
                    0,
                    0));
      }
    } finally {
      if (writer != null) {
        writer.close();
      }
    }
  }

  private LowerLevelKeyProbe lowerLevels(int index) {
    return new LowerLevelKeyProbe(version, index, -1, (table, key, length) -> true);
  }
}
