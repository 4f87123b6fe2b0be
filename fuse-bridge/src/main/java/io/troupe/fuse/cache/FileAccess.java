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
    return from < other.end && other.from < end && (thread == 0 || thread != other.thread);
  }

  /** Whether the range ends with a whole page. */
  boolean fillsLastPage(int pageBytes) {
    return end % pageBytes == 0 && end - from >= pageBytes;
  }
}
