package io.troupe.fuse.cache;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A lower bound on the kernel's size of one open file. The pure core of {@link
 * KernelFileSizeTracker}.
 */
final class KernelFileSizeLowerBound {
  /**
   * A raise makes the kernel discard the replies in flight. After another client has changed the
   * permissions or truncated the file, the kernel needs those replies, so raises pause.
   */
  static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * One notification.
   *
   * @param dropsPages whether the cached last page may have zeros in place of the new data
   */
  record Raise(long sizeBytes, boolean dropsPages, int truncates) {}

  private @Nullable Attributes baseline;
  private int truncateEpoch;

  /** Also counts the buffered truncates, which keep the epoch. */
  private int truncates;

  /** Attributes with an earlier ctime predate a buffered truncate. */
  private FileTime truncatedAt = FileTime.EPOCH;

  private boolean isPaused;
  private long pausedAtNanos;

  /** The kernel's size is at least this. */
  private long confirmed;

  /** All data between {@link #confirmed} and this offset was written through the page cache. */
  private long cachedEnd;

  private int writer;
  private long writerEnd;
  private long writtenEnd;
  private long wanted;
  private long sent;
  private long entryLimit = Long.MAX_VALUE;

  /** The kernel has these attributes, or applies them unconditionally. */
  void reset(Attributes a) {
    if (a.truncateEpoch() == truncateEpoch
        && a.sizeBytes() < Math.max(Math.max(confirmed, wanted), writtenEnd)) {
      forgetSizes();
      truncatedAt = a.ctime();
    }
    adopt(a);
    confirmed = a.sizeBytes();
  }

  private void adopt(Attributes a) {
    if (a.truncateEpoch() != truncateEpoch) {
      truncateEpoch = a.truncateEpoch();
      truncatedAt = FileTime.EPOCH;
      forgetSizes();
    }
    baseline = a;
  }

  private void forgetSizes() {
    truncates++;
    confirmed = 0;
    cachedEnd = 0;
    writerEnd = 0;
    writtenEnd = 0;
    wanted = 0;
    sent = 0;
  }

  /**
   * Records a write that is about to be answered. The kernel applies its end only when the writing
   * thread runs again.
   *
   * @param thread 0 if unknown
   * @param isCached whether the page cache has received the data at the right offset
   */
  void written(int thread, long offset, long end, boolean isCached) {
    writtenEnd = Math.max(writtenEnd, end);
    if (thread != 0) {
      if (thread != writer) {
        // Extending writes hold the inode lock, so the previous one has finished.
        confirmed = Math.max(confirmed, writerEnd);
      }
      writer = thread;
      writerEnd = Math.max(writerEnd, end);
    }
    if (isCached && offset <= Math.max(confirmed, cachedEnd)) {
      cachedEnd = Math.max(cachedEnd, end);
    }
  }

  /**
   * Keeps lookups from extending the file over a stale last page while an append bypasses the page
   * cache. {@link Long#MAX_VALUE} ends the limit.
   */
  void limitEntries(long sizeBytes) {
    entryLimit = sizeBytes;
  }

  long entrySize(long sizeBytes) {
    return Math.min(sizeBytes, Math.max(entryLimit, Math.max(confirmed, sent)));
  }

  /** Whether a GETATTR reply with these attributes has to wait for the {@link #nextRaise}. */
  boolean needsRaise(Attributes a, int thread, boolean isStat, long nowNanos) {
    if (a.truncateEpoch() < truncateEpoch
        || (a.truncateEpoch() == truncateEpoch && a.ctime().compareTo(truncatedAt) < 0)) {
      return false;
    }
    if (!matchesBaseline(a)) {
      adopt(a);
      isPaused = true;
      pausedAtNanos = nowNanos;
    }
    if (thread == writer) {
      confirmed = Math.max(confirmed, writerEnd);
    }
    // A read may miss a local write that has not returned, unless a stat has reported it.
    long sufficient = isStat ? confirmed : Math.max(confirmed, cachedEnd);
    if (a.sizeBytes() <= sufficient || (isPaused && nowNanos - pausedAtNanos < PAUSE_NANOS)) {
      return false;
    }
    wanted = Math.max(wanted, a.sizeBytes());
    return true;
  }

  private boolean matchesBaseline(Attributes a) {
    return baseline != null
        && a.truncateEpoch() == truncateEpoch
        && a.mode() == baseline.mode()
        && a.uid() == baseline.uid()
        && a.gid() == baseline.gid();
  }

  Raise nextRaise() {
    return new Raise(wanted, wanted > Math.max(confirmed, cachedEnd), truncates);
  }

  /** Returns the size to send, or 0 if the raise is obsolete. */
  long begin(Raise raise) {
    if (raise.truncates() != truncates || raise.sizeBytes() <= confirmed) {
      return 0;
    }
    sent = raise.sizeBytes();
    return sent;
  }

  void finish(Raise raise) {
    if (raise.truncates() == truncates) {
      confirmed = Math.max(confirmed, raise.sizeBytes());
    }
  }
}
