package io.troupe.mrc.namespace;

import io.troupe.actors.fs.FileTime;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Tracks files whose mtime was recently set explicitly. Clients report writes up to a second late,
 * and an earlier write must not overwrite that mtime.
 */
public final class ExplicitMtimeTracker {
  /** More files than an archive extraction creates in a second. */
  private static final int MAX_FILES = 10_000;

  private final Map<Long, FileTime> touched =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, FileTime> eldest) {
          return size() > MAX_FILES;
        }
      };

  /** Records when the mtime was set, by the MRC's clock, which clients also use for write times. */
  void add(long inode, FileTime now) {
    touched.remove(inode); // reinsertion makes it the newest entry
    touched.put(inode, now);
  }

  boolean wasSetSince(long inode, FileTime write) {
    FileTime at = touched.get(inode);
    return at != null && at.compareTo(write) >= 0;
  }
}
