package io.troupe.lsm;

import io.troupe.lsm.compaction.CompactionOutputSplitter;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.range.RangeTombstone;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableWriter;
import io.troupe.lsm.version.VersionEdit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the output tables of a flush or subcompaction. They are unreferenced until a manifest edit
 * adds them.
 */
final class FlushCompactionOutputWriter {

  /** Progress is reported in steps small enough to spread the disk load evenly. */
  private static final long REPORT_INTERVAL_BYTES = 256 << 10;

  private final LsmEngineContext core;
  private final AtomicLong nextFile;
  private final int level;
  private final LongConsumer onBytesWritten;
  private final List<VersionEdit.Added> added = new ArrayList<>();
  private final List<Long> files = new ArrayList<>();
  private @Nullable SstableWriter current;
  private long reportedBytes; // for the current table

  /**
   * Creates a writer.
   *
   * @param level the output level
   * @param onBytesWritten receives the number of bytes written; may block to throttle
   */
  FlushCompactionOutputWriter(
      LsmEngineContext core, AtomicLong nextFile, int level, LongConsumer onBytesWritten) {
    this.core = core;
    this.nextFile = nextFile;
    this.level = level;
    this.onBytesWritten = onBytesWritten;
  }

  /**
   * Writes the entries of an index and closes the cursor. All versions of a key go into one table.
   * Range tombstones are split at table boundaries.
   *
   * @param splitter chooses the table boundaries
   * @throws StoreException CLOSED if the store is closing
   */
  void write(
      EntryCursor entries,
      FragmentedRangeTombstones ranges,
      int index,
      CompactionOutputSplitter splitter)
      throws IOException {
    byte[] start = new byte[0]; // lower bound of the current table
    try (entries) {
      while (entries.next()) {
        if (core.isClosed()) {
          throw new StoreException(StoreException.Kind.CLOSED, "the store is closed");
        }
        byte[] key = entries.keyBuffer();
        int length = entries.keyLength();
        SstableWriter writer = current;
        if ((writer == null || !writer.endsWith(key, length))
            && splitter.before(key, length, writer == null ? 0 : writer.bytes())) {
          byte[] end = entries.copyKey();
          finish(ranges.within(start, end), index);
          start = end;
        }
        writer(index).add(entries);
      }
    }
    finish(ranges.within(start, null), index);
  }

  /**
   * The tables that were written; their contents are durable, their names after a sync of the
   * directory.
   */
  List<VersionEdit.Added> added() {
    return List.copyOf(added);
  }

  /** Returns the total size of the finished tables. */
  long bytes() {
    return added.stream().mapToLong(a -> a.table().bytes()).sum();
  }

  /** Deletes the output tables. Call only if no manifest edit can reference them. */
  void abandon() throws IOException {
    SstableWriter writer = current;
    if (writer != null) {
      current = null;
      writer.close();
    }
    for (long file : files) {
      core.disk().delete(SstableFormat.fileName(file));
    }
  }

  private SstableWriter writer(int index) throws IOException {
    SstableWriter writer = current;
    if (writer == null) {
      long number = nextFile.getAndIncrement();
      files.add(number);
      writer =
          new SstableWriter(
              core.disk(),
              number,
              index,
              core.options().blockBytes(),
              core.options().compression(level));
      current = writer;
      reportedBytes = 0;
    } else if (writer.bytes() - reportedBytes >= REPORT_INTERVAL_BYTES) {
      onBytesWritten.accept(writer.bytes() - reportedBytes);
      reportedBytes = writer.bytes();
    }
    return writer;
  }

  private void finish(FragmentedRangeTombstones ranges, int index) throws IOException {
    if (!ranges.isEmpty()) {
      SstableWriter with = writer(index);
      for (RangeTombstone range : ranges.all()) {
        with.addRange(range.from(), range.to(), range.sequence());
      }
    }
    SstableWriter writer = current;
    if (writer != null) {
      var table = new VersionEdit.Added(level, writer.finish());
      added.add(table);
      current = null;
      writer.close();
      onBytesWritten.accept(Math.max(0, table.table().bytes() - reportedBytes));
    }
  }
}
