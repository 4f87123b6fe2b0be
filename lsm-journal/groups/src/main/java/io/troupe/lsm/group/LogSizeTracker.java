package io.troupe.lsm.group;

import java.util.ArrayDeque;

/**
 * Tracks the log's approximate entry count and size in buckets of consecutive entries, which
 * suffices to choose a trim point.
 */
final class LogSizeTracker {

  /** The approximate number of buckets that make up the retention limit. */
  private static final int BUCKETS = 8;

  /** Each trim costs a commit and a range tombstone, so it must free this much. */
  private static final long MIN_TRIM_BYTES = 1 << 20;

  private static final class Bucket {
    long first;
    long last;
    long bytes;

    Bucket(long first) {
      this.first = first;
      this.last = first - 1;
    }

    long entries() {
      return last - first + 1;
    }

    /** Assumes that the entries have equal sizes. */
    long bytesUpTo(long index) {
      return bytes * Math.clamp(index - first + 1, 0, entries()) / entries();
    }
  }

  private LogRetentionLimits limits;
  private final ArrayDeque<Bucket> buckets = new ArrayDeque<>();

  LogSizeTracker(LogRetentionLimits limits) {
    this.limits = limits;
  }

  void limitBytes(long bytes) {
    limits = new LogRetentionLimits(limits.entries(), bytes);
  }

  /** An entry was added at the end. */
  void add(long index, long bytes) {
    Bucket bucket = buckets.peekLast();
    if (bucket == null
        || bucket.entries() >= Math.max(1, limits.entries() / BUCKETS)
        || bucket.bytes >= limits.bytes() / BUCKETS) {
      bucket = new Bucket(index);
      buckets.add(bucket);
    }
    bucket.last = index;
    bucket.bytes += bytes;
  }

  /** Entries from an index on were removed. */
  void truncate(long from) {
    while (!buckets.isEmpty() && buckets.getLast().last >= from) {
      Bucket bucket = buckets.getLast();
      if (bucket.first >= from) {
        buckets.removeLast();
      } else {
        bucket.bytes = bucket.bytesUpTo(from - 1);
        bucket.last = from - 1;
      }
    }
  }

  /** Entries up to an index were dropped. */
  void drop(long upTo) {
    while (!buckets.isEmpty() && buckets.getFirst().last <= upTo) {
      buckets.removeFirst();
    }
    Bucket oldest = buckets.peekFirst();
    if (oldest != null && oldest.first <= upTo) {
      oldest.bytes -= oldest.bytesUpTo(upTo);
      oldest.first = upTo + 1;
    }
  }

  /** Whether the entries up to the index are large enough for a trim. */
  boolean isWorthTrimming(long upTo) {
    long bytes = 0;
    for (Bucket bucket : buckets) {
      bytes += bucket.bytesUpTo(upTo);
    }
    return bytes >= Math.min(MIN_TRIM_BYTES, Math.max(1, limits.bytes() / 2));
  }

  long bytes() {
    return buckets.stream().mapToLong(bucket -> bucket.bytes).sum();
  }

  /** Whether the log exceeds the given multiple of the limits. */
  boolean exceeds(int times) {
    long entries = 0;
    long bytes = 0;
    for (Bucket bucket : buckets) {
      entries += bucket.entries();
      bytes += bucket.bytes;
    }
    return entries > times * limits.entries() || bytes > times * limits.bytes();
  }

  /**
   * Returns the index up to which to trim, or 0 while the applied entries are within the limits.
   * Trimming keeps half of the limits for slightly lagging members.
   *
   * @param upTo later entries are always kept
   */
  long droppable(long upTo) {
    long entries = 0;
    long bytes = 0;
    for (Bucket bucket : buckets) {
      if (bucket.last <= upTo) {
        entries += bucket.entries();
        bytes += bucket.bytes;
      }
    }
    if (entries <= limits.entries() && bytes <= limits.bytes()) {
      return 0;
    }
    long found = 0;
    for (Bucket bucket : buckets) {
      boolean enough = entries <= limits.entries() / 2 && bytes <= limits.bytes() / 2;
      if (enough || bucket.last > upTo) {
        break;
      }
      entries -= bucket.entries();
      bytes -= bucket.bytes;
      found = bucket.last;
    }
    return found;
  }
}
