package io.troupe.gateway.succession;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.OsdId;
import java.util.Map;

/**
 * Outlives a mount's process, and lists the acknowledged writes that the next process cannot replay
 * from the journal, and the unsynced sizes. With it, that process's fsync detects the loss of such
 * a write, and a lost size is reported again. An entry is removed only after any entry that
 * replaces it has been added. Thread-safe; never blocks.
 */
public interface UnsyncedLog {
  /** The id of an entry that is not stored. Removing it does nothing. */
  int NO_ENTRY = -1;

  /** For a client without a successor. */
  UnsyncedLog NONE = new UnsyncedLog() {};

  /** The state of some writes to one file. */
  sealed interface Entry {
    long inode();
  }

  /** The writes are lost if the OSD syncs as another incarnation. */
  record Acknowledged(long inode, OsdId osd, long incarnation) implements Entry {}

  /** The writes await the OSD's background sync, and are lost if its machine has rebooted. */
  record Syncing(long inode, OsdId osd, long boot) implements Entry {}

  /**
   * The MRC has accepted this size, but may not have it on its disk.
   *
   * @param gaplessFrom the offset from which the process has written every byte below the size
   */
  record ReportedSize(
      long inode, int truncateEpoch, long sizeBytes, long gaplessFrom, FileTime mtime)
      implements Entry {}

  /** The writes are lost, and an fsync has yet to report it. */
  record Lost(long inode) implements Entry {}

  /** Returns the id of the new entry. */
  default int add(Entry entry) {
    return NO_ENTRY;
  }

  default void remove(int id) {}

  /** A copy of all entries, by id. */
  default Map<Integer, Entry> entries() {
    return Map.of();
  }
}
