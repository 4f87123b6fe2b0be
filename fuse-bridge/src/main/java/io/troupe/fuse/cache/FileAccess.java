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

  /** Returns the range without its last page, if it covers only a part of that page. */
  FileAccess withoutPartialLastPage(int pageBytes) {
    long wholeEnd = end - end % pageBytes;
    boolean isInOnePage = from / pageBytes == (end - 1) / pageBytes;
    return new FileAccess(thread, from, isInOnePage && end - from < pageBytes ? from : wholeEnd);
  }
}
