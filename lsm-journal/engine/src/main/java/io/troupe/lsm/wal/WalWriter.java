package io.troupe.lsm.wal;

import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Appends to the write-ahead log. Not thread-safe.
 *
 * <p>Call {@link #ensure} for a frame's size, encode the frame with {@link #salt}, {@link #durable}
 * and {@link #start}, then call {@link #append} and {@link #force}. Only {@link #ensure} may be
 * retried, and only after {@link NoSpaceException}, when no part of the frame has been written.
 * After any other failure the end of the log is unknown, and the log must not be used again.
 */
public final class WalWriter implements AutoCloseable {

  private static final int FILL_BYTES = 1 << 16;

  /**
   * Write-back of unsynced data starts in chunks of this size, so that the sync at the end of a
   * segment stalls writers only briefly.
   */
  private static final int WRITE_OUT_BYTES = 1 << 20;

  private static final int PAGE_BYTES = 4096;
  private static final byte[] ZERO_PAGE = new byte[PAGE_BYTES];

  /**
   * The log counts as frequently synced below this many bytes per sync. Syncing metadata costs an
   * extra 100 µs, which matters while the data takes about as long.
   */
  private static final int FREQUENT_SYNC_BYTES = 1 << 20;

  /**
   * The sync frequency is evaluated after this many syncs, or after {@link #SAMPLE_BYTES_FACTOR}
   * times the byte threshold has been written. Filling a segment takes hundreds of syncs, which a
   * log with a few small commits would not win back. A segment with fewer pages is cheaper to fill,
   * so its page count applies instead.
   */
  private static final int MAX_SAMPLE_SYNCS = 256;

  private static final int SAMPLE_BYTES_FACTOR = 4;

  /** Space reserved at the end of each segment for the {@link #seal} frame. */
  private static final int SEAL_BYTES = WalFormat.padded(WalFormat.FRAME_HEADER_BYTES);

  private final WalSegmentPool pool;
  private final WalSegments segments;
  private WalSegmentPool.Segment segment;
  private int position = WalFormat.SEGMENT_HEADER_BYTES;
  private int end;
  private int writtenOut; // write-back has started up to this offset
  private long written;
  private volatile long durable; // written by one thread
  private final int frequentSyncBytes;
  private final int sampleSyncs;
  private int syncs; // in the current sample
  private long bytes; // in the current sample
  private boolean changed;
  private long start;

  /**
   * Starts a new segment; nothing is ever appended to an earlier process's segment.
   *
   * @param lastSequence the last recovered sequence number, up to which everything is durable
   */
  public WalWriter(WalSegmentPool pool, WalSegments segments, long lastSequence)
      throws IOException {
    this.pool = pool;
    this.segments = segments;
    this.segment = pool.take();
    this.end = segment.bytes() - SEAL_BYTES;
    this.frequentSyncBytes = Math.min(FREQUENT_SYNC_BYTES, end / (2 * SAMPLE_BYTES_FACTOR));
    this.sampleSyncs = Math.min(MAX_SAMPLE_SYNCS, segment.bytes() / PAGE_BYTES);
    this.written = lastSequence;
    this.durable = lastSequence;
    this.start = lastSequence + 1;
    segments.add(segment.number(), start);
  }

  /** Whether a frame of that many bytes fits into the current segment as it is. */
  public boolean fits(long frameBytes) {
    return position + frameBytes + Long.BYTES <= end && !pool.hasFasterSegment(segment);
  }

  /**
   * Makes sure that a frame of that many bytes fits into the current segment, which may become a
   * new one.
   */
  public void ensure(int frameBytes) throws IOException {
    int needed = WalFormat.padded(frameBytes);
    if (position + needed <= end && !pool.hasFasterSegment(segment)) {
      return;
    }
    if (position > WalFormat.SEGMENT_HEADER_BYTES) {
      // Sync first: recovery relies on a frame in the next segment implying that this one is
      // durable.
      sync();
      WalSegmentPool.Segment next = pool.take();
      segment.file().close();
      segment = next;
      writtenOut = 0;
      position = WalFormat.SEGMENT_HEADER_BYTES;
      end = segment.bytes() - SEAL_BYTES;
      start = written + 1;
      segments.add(segment.number(), start);
    }
    if (position + needed > end) {
      extend(position + needed);
    }
  }

  /**
   * Appends a frame whose last batch is {@code lastSequence}. Call {@link #ensure} first. The
   * buffer may be overwritten beyond its limit.
   */
  public void append(ByteBuffer frame, long lastSequence) throws IOException {
    int bytes = frame.remaining();
    if (position + bytes > end) {
      throw new IllegalStateException(
          "a frame of " + bytes + " bytes does not fit in the log segment");
    }
    padNewPage(frame);
    try {
      segment.file().write(position, frame);
    } catch (NoSpaceException e) {
      throw new IOException("disk full while writing a frame to a preallocated log segment", e);
    }
    position += bytes;
    written = lastSequence;
    this.bytes += bytes;
    if (this.bytes >= (long) SAMPLE_BYTES_FACTOR * frequentSyncBytes) {
      updateSyncFrequency();
    }
    if (position - writtenOut >= WRITE_OUT_BYTES) {
      int whole = position & -PAGE_BYTES; // the last page will be written again
      segment.file().writeOut(writtenOut, whole - writtenOut);
      writtenOut = whole;
    }
  }

  /**
   * Extends the first write to a page of a filled segment with zeros, as far as the buffer allows.
   * If the page has left the page cache, Linux would otherwise read it from the disk first.
   */
  private void padNewPage(ByteBuffer frame) {
    int frameEnd = position + frame.remaining();
    int padding = -frameEnd & (PAGE_BYTES - 1);
    int limit = frame.limit();
    if (segment.filled()
        && (frameEnd & -PAGE_BYTES) >= position
        && frameEnd + padding <= segment.bytes()
        && limit + padding <= frame.capacity()) {
      frame.limit(limit + padding).put(limit, ZERO_PAGE, 0, padding);
    }
  }

  /** Makes all that was appended durable. */
  public void force() throws IOException {
    if (durable < written && ++syncs >= sampleSyncs) {
      updateSyncFrequency();
    }
    sync();
  }

  /**
   * Whether the sync frequency class has changed since the last call, so that another kind of
   * segment should be prepared.
   */
  public boolean changed() {
    boolean now = changed;
    changed = false;
    return now;
  }

  private void updateSyncFrequency() {
    changed |= pool.setFrequentSyncs(bytes < (long) syncs * frequentSyncBytes);
    syncs = 0;
    bytes = 0;
  }

  private void sync() throws IOException {
    if (durable < written) {
      try {
        segment.file().force();
      } catch (NoSpaceException e) {
        throw new IOException("disk full while syncing a preallocated log segment", e);
      }
      durable = written;
      writtenOut = position & -PAGE_BYTES;
    }
  }

  /**
   * Syncs the log, then appends an empty frame that records this. Damage to the last data frame can
   * then no longer be mistaken for a torn tail. Must be the last write.
   */
  public void seal(int epoch) throws IOException {
    force(); // sync first: the seal must not reach the disk before the frames it confirms
    if (position == WalFormat.SEGMENT_HEADER_BYTES) {
      return;
    }
    ByteBuffer frame = NativeMemoryAllocator.buffer(SEAL_BYTES);
    WalFormat.begin(frame, segment.salt(), written + 1, durable, start, 0, epoch);
    WalFormat.end(frame);
    try {
      segment.file().write(position, frame);
      segment.file().force();
    } catch (NoSpaceException e) {
      throw new IOException("disk full while writing a frame to a preallocated log segment", e);
    }
    position += SEAL_BYTES;
  }

  /** Number of the current segment. */
  public long segment() {
    return segment.number();
  }

  /** Salt of the current segment. */
  public long salt() {
    return segment.salt();
  }

  /** The first sequence number of the current segment. */
  public long start() {
    return start;
  }

  /**
   * Deletes the segments retained for log tails, because the disk is nearly full.
   *
   * @param needed the first segment that recovery needs
   * @return whether any segment was released
   */
  public boolean giveUpKept(long needed) throws IOException {
    return segments.release(needed, false);
  }

  /** The newest sequence number that is durable. */
  public long durable() {
    return durable;
  }

  @Override
  public void close() throws IOException {
    segment.file().close();
  }

  /**
   * Extends the segment with zeros for an oversized batch, so that a full disk is detected before
   * the frame is written.
   */
  private void extend(int to) throws IOException {
    DiskFile file = segment.file();
    ByteBuffer zeros = NativeMemoryAllocator.buffer(FILL_BYTES);
    try {
      for (int at = end; at < to + SEAL_BYTES; at += zeros.capacity()) {
        zeros.clear();
        file.write(at, zeros);
      }
    } catch (NoSpaceException e) {
      file.truncate(end + SEAL_BYTES);
      throw e;
    }
    end = to;
  }
}
