package io.troupe.lsm.wal;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Prepares log segments in advance, each with a new header and a durable name. Thread-safe.
 *
 * <p>For a frequently synced log, segments are zero-filled and synced first. Writes then change no
 * file metadata, so a sync is a single device write (measured: 100 instead of 200 µs). Zero-filling
 * writes the log twice, so a rarely synced log gets segments that are only fallocated. {@link
 * #setFrequentSyncs(boolean)} selects the mode. A file of full segment length has been written
 * throughout; a fallocated one is only as long as its data.
 *
 * <p>Obsolete segments are recycled, which avoids filling new ones.
 */
public final class WalSegmentPool implements AutoCloseable {

  /** Marks files that are not yet, or no longer, segments. */
  static final String TEMP_SUFFIX = ".tmp";

  private static final int MAX_SPARE = 4;

  /** Larger writes create large folios, in which a small write takes 2 to 4 µs instead of 1. */
  private static final int FILL_BYTES = 64 << 10;

  private static final int SYNC_BYTES = 4 * FILL_BYTES;

  /**
   * Size of an on-demand segment. It is zero-filled in milliseconds and lasts about as long as
   * preparing a full one takes.
   */
  private static final int SMALL_BYTES = 4 << 20;

  /** A recycled file may be short by this fraction, because its next frame did not fit. */
  private static final int MAX_SHORTFALL_DIVISOR = 16;

  private static final String SPARE = "spare-";

  private enum SyncFrequency {
    UNKNOWN,
    OFTEN,
    SELDOM
  }

  /**
   * A segment that is ready to be written.
   *
   * @param filled whether all its blocks have been written, so that a sync changes no metadata
   */
  record Segment(long number, long salt, DiskFile file, int bytes, boolean filled) {}

  private final Disk disk;
  private final int segmentBytes;
  private final SecureRandom random = new SecureRandom();
  private final Deque<String> spare = new ArrayDeque<>();
  private long nextNumber;
  private long count;
  private volatile long newestTaken;
  private volatile SyncFrequency syncFrequency = SyncFrequency.UNKNOWN;
  private @Nullable Segment ready;

  public WalSegmentPool(Disk disk, int segmentBytes, long nextNumber) {
    this.disk = disk;
    this.segmentBytes = segmentBytes;
    this.nextNumber = nextNumber;
  }

  /**
   * Records whether the log is synced frequently.
   *
   * @return whether the mode changed, in which case {@link #prepare} should run
   */
  boolean setFrequentSyncs(boolean isFrequent) {
    SyncFrequency now = isFrequent ? SyncFrequency.OFTEN : SyncFrequency.SELDOM;
    boolean changed = syncFrequency != now;
    syncFrequency = now;
    return changed;
  }

  /** Whether the log should switch early to an available filled segment for faster syncs. */
  boolean hasFasterSegment(Segment current) {
    return !current.filled() && syncFrequency == SyncFrequency.OFTEN && hasFilled();
  }

  /** Whether one of the next two segments is filled. */
  private synchronized boolean hasFilled() {
    return !spare.isEmpty() || (ready != null && ready.filled());
  }

  /**
   * Ensures that a segment is ready, and a filled one if the log needs that. Zero-fills outside the
   * lock. Creates no file while the sync frequency is unknown, so that an idle store does not fill
   * a segment needlessly.
   */
  public void prepare() throws IOException {
    String unused;
    synchronized (this) {
      boolean enough =
          syncFrequency == SyncFrequency.OFTEN ? hasFilled() && ready != null : ready != null;
      if (enough || (syncFrequency == SyncFrequency.UNKNOWN && spare.isEmpty())) {
        return;
      }
      if (!spare.isEmpty()) {
        ready = filled(spare.remove());
        return;
      }
      if (syncFrequency == SyncFrequency.SELDOM) {
        ready = createFallocated();
        if (ready != null) {
          return;
        }
      }
      unused = newTempName();
    }
    zeroFill(unused, segmentBytes);
    synchronized (this) {
      if (ready == null) {
        ready = filled(unused);
      } else {
        spare.addFirst(unused);
      }
    }
  }

  /**
   * Returns the next segment. If none is ready, creates one quickly instead of waiting for a
   * full-sized one to be filled. The caller closes its file.
   */
  synchronized Segment take() throws IOException {
    Segment taken = ready;
    ready = null;
    if (taken == null && !spare.isEmpty()) {
      taken = filled(spare.remove());
    }
    if (taken == null && syncFrequency == SyncFrequency.SELDOM) {
      taken = createFallocated();
    }
    if (taken == null) {
      String unused = newTempName();
      zeroFill(unused, Math.min(segmentBytes, SMALL_BYTES));
      taken = filled(unused);
    }
    newestTaken = taken.number();
    return taken;
  }

  /** Returns the number of the active segment, or 0 if there is none yet. Thread-safe. */
  public long newestTaken() {
    return newestTaken;
  }

  /** Keeps an obsolete segment file as a spare, or deletes it. */
  public void recycle(String file) throws IOException {
    String name;
    synchronized (this) {
      if (spare.size() >= MAX_SPARE || !isNearlyFullSize(file)) {
        disk.delete(file);
        return;
      }
      name = SPARE + count++ + TEMP_SUFFIX;
      disk.rename(file, name);
    }
    if (fillRest(name)) {
      synchronized (this) {
        spare.add(name);
      }
    }
  }

  /** Adopts the spare files of a previous run. */
  public synchronized void adopt() throws IOException {
    for (String name : disk.list()) {
      if (isSpare(name)) {
        if (spare.size() < MAX_SPARE && isNearlyFullSize(name) && fillRest(name)) {
          spare.add(name);
          count = Math.max(count, 1 + number(name));
        } else {
          disk.delete(name);
        }
      }
    }
  }

  /** Whether a file is a spare: a former segment, and therefore filled. */
  static boolean isSpare(String name) {
    return name.matches(SPARE + "[0-9]{1,18}" + TEMP_SUFFIX);
  }

  private static long number(String spare) {
    return Long.parseLong(spare.substring(SPARE.length(), spare.length() - TEMP_SUFFIX.length()));
  }

  /** Whether a file has been written almost to the segment size. */
  private boolean isNearlyFullSize(String file) throws IOException {
    try (DiskFile opened = disk.open(file)) {
      long size = opened.size();
      return size <= segmentBytes && size >= segmentBytes - segmentBytes / MAX_SHORTFALL_DIVISOR;
    }
  }

  /** Zero-fills a file up to the segment size. On a full disk, deletes it and returns false. */
  private boolean fillRest(String name) throws IOException {
    try (DiskFile file = disk.open(name)) {
      int size = Math.toIntExact(file.size());
      if (size < segmentBytes) {
        zeroFill(file, size, segmentBytes);
      }
      return true;
    } catch (NoSpaceException e) {
      disk.delete(name);
      return false;
    }
  }

  /** Deletes the spare files to free disk space. */
  public synchronized void shrink() throws IOException {
    while (!spare.isEmpty()) {
      disk.delete(spare.remove());
    }
  }

  /**
   * Deletes the prepared segment and the spares, which the next start would only read as empty or
   * delete. Call just before {@link #close}.
   */
  public synchronized void giveBack() throws IOException {
    shrink();
    Segment unused = ready;
    if (unused != null) {
      ready = null;
      unused.file().close();
      disk.delete(WalFormat.fileName(unused.number()));
    }
  }

  @Override
  public synchronized void close() throws IOException {
    Segment unused = ready;
    if (unused != null) {
      unused.file().close();
    }
  }

  private String newTempName() {
    return "fresh-" + count++ + TEMP_SUFFIX;
  }

  private Segment filled(String temporary) throws IOException {
    DiskFile file = disk.openLog(temporary);
    return activate(temporary, file, Math.toIntExact(file.size()), true);
  }

  /** Creates a fallocated segment, or returns null if the file system does not support that. */
  private @Nullable Segment createFallocated() throws IOException {
    String name = newTempName();
    DiskFile file = disk.createLog(name);
    boolean reserved = false;
    try {
      reserved = file.reserve(segmentBytes);
    } finally {
      if (!reserved) {
        file.close();
        disk.delete(name);
      }
    }
    return reserved ? activate(name, file, segmentBytes, false) : null;
  }

  /** Turns a temporary file into a segment by writing its header and renaming it. */
  private Segment activate(String temporary, DiskFile file, int bytes, boolean filled)
      throws IOException {
    long number = nextNumber;
    long salt = random.nextLong();
    boolean done = false;
    try {
      file.write(0, WalFormat.header(number, salt, filled ? bytes : 0));
      file.force();
      disk.rename(temporary, WalFormat.fileName(number));
      disk.sync();
      nextNumber++;
      done = true;
      return new Segment(number, salt, file, bytes, filled);
    } finally {
      if (!done) {
        file.close();
        disk.delete(temporary);
      }
    }
  }

  /** Creates a zero-filled file. */
  private void zeroFill(String name, int bytes) throws IOException {
    boolean done = false;
    try (DiskFile file = disk.create(name)) {
      zeroFill(file, 0, bytes);
      done = true;
    } finally {
      if (!done) {
        disk.delete(name);
      }
    }
  }

  private static void zeroFill(DiskFile file, int from, int to) throws IOException {
    ByteBuffer zeros = NativeMemoryAllocator.buffer(Math.min(FILL_BYTES, to - from));
    int synced = from;
    for (int at = from; at < to; at += zeros.capacity()) {
      zeros.clear().limit(Math.min(zeros.capacity(), to - at));
      file.write(at, zeros);
      if (at - synced >= SYNC_BYTES) {
        // Sync per chunk: one large sync would delay log syncs.
        file.force();
        synced = at;
      }
    }
    file.force();
  }
}
