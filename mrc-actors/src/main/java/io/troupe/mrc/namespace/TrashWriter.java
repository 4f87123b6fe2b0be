package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashUsage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Keeps the {@link TrashRecords} of one batch consistent with each other. */
final class TrashWriter {
  /** A newest record that is further ahead comes from a wrong clock, and is not followed. */
  private static final long MAX_AHEAD_MICROS = TimeUnit.HOURS.toMicros(1);

  private final UncommittedRecordOverlay overlay;
  private final TrashRecords records;
  private final long nowMicros;
  private TrashRecords.@Nullable Header header;

  /**
   * Creates the writer of a batch.
   *
   * @param now the MRC's time. A buffered change's own time could lie behind the purge's position
   */
  TrashWriter(PartitionMetadataReader tables, UncommittedRecordOverlay overlay, FileTime now) {
    this.overlay = overlay;
    this.records = new TrashRecords(tables, overlay);
    this.nowMicros = now.seconds() * 1_000_000 + now.nanos() / 1_000;
  }

  TrashRecords records() {
    return records;
  }

  private TrashRecords.Header header() {
    if (header == null) {
      header = records.header();
    }
    return header;
  }

  private void put(TrashUsage usage, long lastMicros) {
    header = new TrashRecords.Header(usage, lastMicros);
    overlay.put(MetadataTableId.TRASH, records.headerKey(), header.encode());
  }

  private boolean isOn() {
    return header().usage().retention().isPositive();
  }

  void setRetention(Duration retention) {
    TrashUsage usage = header().usage();
    if (!usage.retention().equals(retention)) {
      put(new TrashUsage(retention, usage.inodes(), usage.bytes()), header().lastMicros());
    }
  }

  private long enqueue(boolean isEntry, long number) {
    long ahead = header().lastMicros() - nowMicros;
    long micros = ahead >= 0 && ahead < MAX_AHEAD_MICROS ? header().lastMicros() + 1 : nowMicros;
    put(header().usage(), micros);
    overlay.put(
        MetadataTableId.TRASH,
        records.queueKey(new TrashRecords.Queued(micros, isEntry, number)),
        new byte[0]);
    return micros;
  }

  /**
   * Records a removed name, if the trash is on.
   *
   * @param directory its attributes before the removal
   */
  void addEntry(Attributes directory, Name name, long inode) {
    if (isOn()) {
      long micros = enqueue(true, directory.inode());
      overlay.put(
          MetadataTableId.TRASH,
          records.entryKey(directory.inode(), micros),
          TrashRecords.encode(
              new TrashEntry(name, inode, micros, directory.uid(), directory.mtime())));
    }
  }

  void removeEntry(long directory, long micros) {
    overlay.delete(MetadataTableId.TRASH, records.entryKey(directory, micros));
    overlay.delete(
        MetadataTableId.TRASH, records.queueKey(new TrashRecords.Queued(micros, true, directory)));
  }

  /**
   * Holds an inode that has lost its last name, if the trash is on.
   *
   * @param directory the directory of that name; 0 if it is unknown or does not matter
   */
  void hold(long inode, long directory) {
    if (isOn()) {
      overlay.put(
          MetadataTableId.TRASH,
          records.inodeKey(inode),
          TrashRecords.encodeInode(enqueue(false, inode), directory));
    }
  }

  boolean holds(long inode) {
    return header().lastMicros() != 0 && records.removalMicros(inode).isPresent();
  }

  /** Stops holding an inode, and returns whether it was held. */
  boolean release(long inode) {
    Optional<Long> micros = records.removalMicros(inode);
    if (micros.isPresent()) {
      overlay.delete(MetadataTableId.TRASH, records.inodeKey(inode));
      overlay.delete(
          MetadataTableId.TRASH,
          records.queueKey(new TrashRecords.Queued(micros.get(), false, inode)));
    }
    return micros.isPresent();
  }

  /** Counts a held inode that has left the live inodes (1), or that leaves the trash (-1). */
  void count(InodeRecord r, int sign) {
    TrashUsage usage = header().usage();
    put(
        new TrashUsage(
            usage.retention(), usage.inodes() + sign, usage.bytes() + sign * r.fileBytes()),
        header().lastMicros());
  }
}
