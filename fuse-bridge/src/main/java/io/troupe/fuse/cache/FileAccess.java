package io.troupe.fuse.cache;

/**
 * A range of a file that a thread reads or writes.
 *
 * @param thread the caller's thread id, or 0 if it is unknown
 */
public record FileAccess(int thread, long from, long end) {
  /** Returns an access that covers both. */
  FileAccess union(FileAccess other) {
    return new FileAccess(
        thread == other.thread ? thread : 0, Math.min(from, other.from), Math.max(end, other.end));
  }

  /** Whether the ranges overlap, and the callers may be different threads. */
  boolean mayRaceWith(FileAccess other) {
    return Math.max(from, other.from) < Math.min(end, other.end)
        && (thread == 0 || thread != other.thread);
  }

  /**
   * Returns a write's range without its last page if Linux may keep that locked until the reply:
   * the page is only partly written, or the file used to end inside it.
   */
  FileAccess withoutLockedPage(int pageBytes, long oldSizeBytes) {
    long lastPage = (end - 1) / pageBytes * pageBytes;
    boolean isWhole = from <= lastPage && end == lastPage + pageBytes;
    boolean hasOldEnd = lastPage < oldSizeBytes && oldSizeBytes < end;
    return isWhole && !hasOldEnd ? this : new FileAccess(thread, from, Math.max(from, lastPage));
  }
}
