package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Tracks each file's incarnation, which shows whether acknowledged but unsynced data still exists.
 * All files start with the store's incarnation, which survives a restart if nothing was lost. A
 * file that loses data, for example in a failed sync, gets a new one. A client that writes and
 * syncs under different incarnations may have lost data. Thread-safe.
 */
final class UnsyncedDataLossTracker {
  private final int maxRemembered;
  private final Map<FileId, Long> changed = new HashMap<>();
  private long base = new SecureRandom().nextLong();
  private long losses;

  /**
   * Creates a tracker.
   *
   * @param maxRemembered if more files than this lose data, all files get a new incarnation
   */
  UnsyncedDataLossTracker(int maxRemembered) {
    this.maxRemembered = maxRemembered;
  }

  /**
   * Continues the incarnation of a previous run that lost nothing. Call it before any file is
   * opened.
   */
  synchronized void resume(long before) {
    base = before;
  }

  /** Returns the incarnation of all files, or empty if any file has lost data. */
  synchronized OptionalLong commonIncarnation() {
    return losses == 0 ? OptionalLong.of(base) : OptionalLong.empty();
  }

  synchronized long of(FileId file) {
    return base + changed.getOrDefault(file, 0L);
  }

  /** Whether the file has lost something since this start. */
  synchronized boolean hasLost(FileId file) {
    return changed.containsKey(file);
  }

  synchronized void lost(FileId file) {
    if (changed.size() >= maxRemembered && !changed.containsKey(file)) {
      changed.clear();
      base = new SecureRandom().nextLong();
    }
    changed.put(file, ++losses);
  }
}
