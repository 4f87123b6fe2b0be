package io.troupe.lsm.group;

import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * A size-bounded cache of the log's tail, used to replicate and apply entries without disk reads.
 * Entries that are not yet on disk are never evicted.
 */
final class LogEntryCache {

  private final long maxBytes;
  private final TreeMap<Long, ReplicatedLogEntry> entries = new TreeMap<>();
  private long bytes;

  LogEntryCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Adds the next entry. */
  void add(ReplicatedLogEntry entry) {
    if (!entries.isEmpty() && entries.lastKey() != entry.index() - 1) {
      throw new IllegalStateException(
          "log entry " + entry.index() + " does not directly follow entry " + entries.lastKey());
    }
    entries.put(entry.index(), entry);
    bytes += LogEntryFormat.bytes(entry);
  }

  /** Removes the entries from an index on. */
  void truncate(long from) {
    while (!entries.isEmpty() && entries.lastKey() >= from) {
      evict(entries.lastKey());
    }
  }

  /** Evicts the oldest entries down to the size limit, but none at or after the given index. */
  void trim(long pendingFrom) {
    trimTo(maxBytes, pendingFrom);
  }

  /** As {@link #trim}, with another limit for this one time. */
  void trimTo(long limitBytes, long keepFrom) {
    while (bytes > limitBytes && entries.firstKey() < keepFrom) {
      evict(entries.firstKey());
    }
  }

  private void evict(long index) {
    ReplicatedLogEntry removed = entries.remove(index);
    if (removed != null) {
      bytes -= LogEntryFormat.bytes(removed);
    }
  }

  /** The first cached index. Earlier entries are on disk. */
  long first() {
    return entries.isEmpty() ? Long.MAX_VALUE : entries.firstKey();
  }

  /**
   * Returns the entries in [from, to] that fit in the byte limit, but at least one. Returns none if
   * the first is not cached.
   */
  List<ReplicatedLogEntry> read(long from, long to, long limitBytes) {
    List<ReplicatedLogEntry> found = new ArrayList<>();
    long size = 0;
    for (long index = from; index <= to; index++) {
      ReplicatedLogEntry entry = entries.get(index);
      if (entry == null) {
        break;
      }
      size += LogEntryFormat.bytes(entry);
      if (size > limitBytes && !found.isEmpty()) {
        break;
      }
      found.add(entry);
    }
    return found;
  }
}
