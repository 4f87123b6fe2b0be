package io.troupe.lsm.table;

import io.troupe.lsm.StoreException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.NotCachedException;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.PointLookupResult;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/** Opens tables when they are read, and keeps a bounded number of them open. Thread-safe. */
public final class OpenSstableCache {

  /** Maximum number of pooled codecs: more than the reads that a disk serves concurrently. */
  private static final int MAX_IDLE_CODECS = 32;

  private static final int RECENT_TABLES = 1 << 10;

  private final Disk disk;
  private final BlockCache cache;
  private final int maxOpen;
  private final ReadAheadBufferPool readAhead;
  private final ConcurrentHashMap<Long, SstableReader> open = new ConcurrentHashMap<>();
  private final ArrayDeque<Long> order = new ArrayDeque<>();

  /** A direct-mapped cache of recently used open tables, indexed by table number. */
  private final AtomicReferenceArray<@Nullable SstableReader> recent =
      new AtomicReferenceArray<>(RECENT_TABLES);

  private final ArrayBlockingQueue<SstableSectionCodec> codecs =
      new ArrayBlockingQueue<>(MAX_IDLE_CODECS);

  @SuppressWarnings("ThreadLocalUsage") // the mode applies to one store
  private final ThreadLocal<boolean[]> cacheOnly = ThreadLocal.withInitial(() -> new boolean[1]);

  private boolean closed;

  /**
   * Creates a cache.
   *
   * @param memory the budget charged for read-ahead buffers
   */
  public OpenSstableCache(Disk disk, BlockCache cache, int maxOpen, LsmNativeMemoryBudget memory) {
    this.disk = disk;
    this.cache = cache;
    this.maxOpen = maxOpen;
    this.readAhead = new ReadAheadBufferPool(memory);
  }

  /**
   * Finds a table's newest version of a key up to {@code sequence}.
   *
   * @param answer receives the version; the caller must release it
   * @return whether a version was found
   */
  public boolean find(long table, byte[] key, long hash, long sequence, PointLookupResult answer)
      throws IOException {
    return table(table).find(key, hash, sequence, answer);
  }

  /**
   * Queries a table's Bloom filter for the key in the first {@code keyLength} bytes of the array.
   */
  public boolean mayHave(long table, byte[] key, int keyLength) throws IOException {
    long hash = BlockedBloomFilter.hash(key, keyLength);
    return table(table).mayHave(key, keyLength, hash);
  }

  /** Hashes a key for {@link #find}, once for all tables. */
  public static long hash(byte[] key) {
    return BlockedBloomFilter.hash(key);
  }

  /** Returns a table's range tombstones, which stay in memory while it is open. */
  public FragmentedRangeTombstones ranges(long table) throws IOException {
    return table(table).ranges();
  }

  /**
   * Opens an ascending cursor at a key.
   *
   * @param keep whether to add blocks to the cache; if false, read-ahead starts immediately
   */
  public EntryCursor ascending(long table, byte[] from, boolean keep) throws IOException {
    var cursor = new SstableCursor(table(table), false, keep, readAhead);
    return seekOrClose(
        cursor,
        () -> {
          if (from.length == 0) {
            cursor.toStart();
          } else {
            cursor.seek(from);
          }
        });
  }

  /** The versions of a table before a key, in reverse order. */
  public EntryCursor descending(long table, byte[] to) throws IOException {
    var cursor = new SstableCursor(table(table), true, true, readAhead);
    return seekOrClose(cursor, () -> cursor.seek(to));
  }

  /** All versions of a table, in reverse order. */
  public EntryCursor descending(long table) throws IOException {
    var cursor = new SstableCursor(table(table), true, true, readAhead);
    return seekOrClose(cursor, cursor::toEnd);
  }

  /** Reads a whole table to detect corruption. */
  public void verify(long number) throws IOException {
    SstableReader sstableReader = table(number);
    for (int part = 0; part < sstableReader.fence().parts(); part++) {
      filter(
              sstableReader,
              sstableReader.fence().filterOffset(part),
              sstableReader.fence().filterLength(part))
          .release();
    }
    try (EntryCursor all = ascending(number, new byte[0], false)) {
      while (all.next()) {
        // loading a block verifies it
      }
    }
  }

  /** Closes a table that is about to be deleted. */
  public void forget(long table) throws IOException {
    SstableReader present = open.get(table);
    if (present != null) {
      drop(table, present);
    }
    cache.remove(table);
  }

  /** Closes all tables. Later reads fail. */
  public void close() throws IOException {
    synchronized (order) {
      closed = true;
    }
    for (Long table : open.keySet()) {
      SstableReader present = open.get(table);
      if (present != null) {
        drop(table, present);
      }
    }
    cache.clear();
  }

  /**
   * Returns a pinned data or index block from the cache or the file.
   *
   * @param keep whether to add it to the cache
   * @param window the cursor's read-ahead window; null for a single block
   */
  SstableBlock block(
      SstableReader sstableReader,
      long offset,
      int length,
      boolean keep,
      @Nullable SstableReadAheadBuffer window)
      throws IOException {
    SstableBlock cached = cache.find(sstableReader.number(), offset);
    cache.recordLookup(cached != null);
    return cached != null ? cached : load(sstableReader, offset, length, keep, true, window);
  }

  /** Counts a hit that bypassed the cache lookup. */
  void recordHit() {
    cache.recordLookup(true);
  }

  /** Returns a pinned filter. */
  SstableBlock filter(SstableReader sstableReader, long offset, int length) throws IOException {
    SstableBlock cached = cache.find(sstableReader.number(), offset);
    return cached != null ? cached : load(sstableReader, offset, length, true, false, null);
  }

  private SstableBlock load(
      SstableReader sstableReader,
      long offset,
      int length,
      boolean keep,
      boolean entries,
      @Nullable SstableReadAheadBuffer window)
      throws IOException {
    SstableReader.checkBounds(sstableReader.name(), offset, length, sstableReader.sectionsEnd());
    SstableSectionCodec polled = codecs.poll();
    SstableSectionCodec codec = polled == null ? new SstableSectionCodec() : polled;
    try {
      ByteBuffer bytes;
      if (window != null) {
        bytes = window.section(this, sstableReader, offset, length, codec);
      } else {
        bytes = codec.input(length);
        read(sstableReader, offset, bytes);
        bytes.flip();
      }
      int bodyLength = codec.verify(bytes, sstableReader.name(), sstableReader.number(), offset);
      SstableBlock block = keep ? cache.allocate(sstableReader.number(), offset, bodyLength) : null;
      if (block == null) {
        MemorySegment memory =
            window != null && !keep
                ? window.body(bodyLength)
                : NativeMemoryAllocator.segment(bodyLength, 1);
        block = new SstableBlock(memory, 0, bodyLength, sstableReader.number(), offset, -1);
      }
      boolean done = false;
      try {
        codec.decode(bytes, block.body(), sstableReader.name(), offset);
        if (entries) {
          block.parse(sstableReader.name());
        }
        done = true;
      } finally {
        if (!done && block.isCached()) {
          cache.discard(block);
        }
      }
      return block.isCached() ? cache.publish(block) : block;
    } finally {
      codecs.offer(codec);
    }
  }

  /**
   * Fills a buffer from a table's file, reopening the file if it was closed. An interrupted read
   * closes the channel for all threads, so the interrupt is deferred until the read has succeeded.
   */
  void read(SstableReader sstableReader, long offset, ByteBuffer target) throws IOException {
    boolean interrupted = false;
    int position = target.position();
    SstableReader current = sstableReader;
    try {
      while (true) {
        if (current.retain()) {
          try {
            current.referenced = true;
            current.read(offset, target);
            return;
          } catch (ClosedChannelException e) {
            interrupted |= Thread.interrupted();
            target.position(position);
            drop(sstableReader.number(), current);
          } finally {
            current.release();
          }
        }
        current = openTable(sstableReader.number());
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** See {@link io.troupe.lsm.Store#setCacheOnly}. */
  public boolean setCacheOnly(boolean isOn) {
    boolean[] mode = cacheOnly.get();
    boolean before = mode[0];
    mode[0] = isOn;
    return before;
  }

  /** Fills a buffer in the calling thread's mode. Returns false if the file ends too early. */
  boolean fill(DiskFile file, long offset, ByteBuffer target) throws IOException {
    if (!cacheOnly.get()[0]) {
      int length = target.remaining();
      return file.read(offset, target) == length;
    }
    if (!file.readCached(offset, target)) {
      throw new NotCachedException();
    }
    return true;
  }

  private interface CursorSeek {
    void run() throws IOException;
  }

  private static EntryCursor seekOrClose(SstableCursor cursor, CursorSeek cursorSeek)
      throws IOException {
    boolean done = false;
    try {
      cursorSeek.run();
      done = true;
      return cursor;
    } finally {
      if (!done) {
        cursor.close();
      }
    }
  }

  /**
   * Returns a table, opening it if necessary. Concurrent eviction is harmless; see {@link
   * SstableReader}.
   */
  private SstableReader table(long number) throws IOException {
    int place = (int) number & (RECENT_TABLES - 1);
    SstableReader seen = recent.getAcquire(place);
    if (seen == null || seen.number() != number) {
      seen = openTable(number);
      recent.setRelease(place, seen);
    }
    if (!seen.referenced) {
      seen.referenced = true;
    }
    return seen;
  }

  private SstableReader openTable(long number) throws IOException {
    SstableReader present = open.get(number);
    if (present != null) {
      return present;
    }
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return open(number);
        } catch (ClosedChannelException e) {
          interrupted |= Thread.interrupted();
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Evicts a table unless another thread already has. */
  private void drop(long number, SstableReader sstableReader) throws IOException {
    boolean present;
    synchronized (order) {
      present = open.remove(number, sstableReader);
      if (present) {
        order.remove(number);
      }
    }
    if (present) {
      forgetRecent(number, sstableReader);
      sstableReader.release();
    }
  }

  /** Clears a closed table's slot, so that its file is reopened once rather than for each read. */
  private void forgetRecent(long number, SstableReader evicted) {
    recent.compareAndSet((int) number & (RECENT_TABLES - 1), evicted, null);
  }

  /** Opens a table outside the lock, because it may wait for the disk or for memory. */
  private SstableReader open(long number) throws IOException {
    synchronized (order) {
      requireOpen();
    }
    SstableReader opened = SstableReader.open(disk, number, this);
    boolean retained = false;
    try {
      SstableReader used = register(number, opened);
      retained = used == opened;
      return used;
    } finally {
      if (!retained) {
        opened.release();
      }
    }
  }

  private void requireOpen() {
    if (closed) {
      throw new StoreException(StoreException.Kind.CLOSED, "the store is closed");
    }
  }

  /** Adds a table and returns it, or returns the one that another thread opened first. */
  private SstableReader register(long number, SstableReader opened) throws IOException {
    synchronized (order) {
      SstableReader present = open.get(number);
      if (present != null) {
        return present;
      }
      requireOpen();
      open.put(number, opened);
      order.add(number);
      while (order.size() > maxOpen) {
        Long oldest = order.remove();
        SstableReader candidate = open.get(oldest);
        if (candidate != null && (candidate == opened || candidate.referenced)) {
          candidate.referenced = false;
          order.add(oldest);
        } else if (candidate != null) {
          open.remove(oldest, candidate);
          forgetRecent(oldest, candidate);
          candidate.release();
        }
      }
      return opened;
    }
  }
}
