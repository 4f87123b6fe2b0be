package io.troupe.lsm.table;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.entry.EntryCursor;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * Iterates over a table's entries through its fence, index blocks and data blocks. Pins one index
 * block and one data block at a time.
 */
final class SstableCursor implements EntryCursor {

  private final SstableReader sstableReader;
  private final boolean descending;
  private final boolean fillCache;
  private final SstableReadAheadBuffer window;
  private final SstableBlockIterator index = new SstableBlockIterator();
  private final SstableBlockIterator data = new SstableBlockIterator();
  private int part;
  private boolean alreadyPositioned; // next() must return the current entry without moving
  private boolean ended;

  /**
   * Creates a cursor.
   *
   * @param fillCache whether to add blocks to the cache; false for one-time reads
   */
  SstableCursor(
      SstableReader sstableReader,
      boolean descending,
      boolean fillCache,
      ReadAheadBufferPool buffers) {
    this.sstableReader = sstableReader;
    this.descending = descending;
    this.fillCache = fillCache;
    this.window =
        fillCache
            ? SstableReadAheadBuffer.ofScan(buffers)
            : SstableReadAheadBuffer.ofMerge(buffers);
  }

  /**
   * Positions the cursor so that the next entry is the first at or after a key (ascending), or the
   * last before it (descending).
   */
  void seek(byte[] key) throws IOException {
    FencePointerIndex fence = sstableReader.fence();
    part = fence.find(key, Long.MAX_VALUE);
    if (part == fence.parts()) {
      toEnd();
      return;
    }
    index.attach(sstableReader.index(part, fillCache));
    if (!index.seek(key, Long.MAX_VALUE)) {
      throw new CorruptionException(
          sstableReader.name(),
          fence.indexOffset(part),
          "the index block ends before its last key");
    }
    loadDataBlock();
    boolean found = data.seek(key, Long.MAX_VALUE);
    alreadyPositioned = found && !descending;
  }

  void toStart() throws IOException {
    part = 0;
    if (sstableReader.fence().parts() == 0) {
      ended = true;
      return;
    }
    index.attach(sstableReader.index(part, fillCache));
    index.next();
    loadDataBlock();
  }

  void toEnd() throws IOException {
    part = sstableReader.fence().parts() - 1;
    if (part < 0 || !descending) {
      ended = true;
      return;
    }
    index.attach(sstableReader.index(part, fillCache));
    index.toEnd();
    index.previous();
    loadDataBlock();
    data.toEnd();
  }

  @Override
  public boolean next() throws IOException {
    if (alreadyPositioned) {
      alreadyPositioned = false;
      return true;
    }
    if (ended) {
      return false;
    }
    return descending ? backward() : forward();
  }

  private boolean forward() throws IOException {
    while (!data.next()) {
      if (!index.next()) {
        if (part + 1 == sstableReader.fence().parts()) {
          ended = true;
          return false;
        }
        index.attach(sstableReader.index(++part, fillCache));
        index.next();
      }
      loadDataBlock();
    }
    return true;
  }

  private boolean backward() throws IOException {
    while (!data.previous()) {
      if (!index.previous()) {
        if (part == 0) {
          ended = true;
          return false;
        }
        index.attach(sstableReader.index(--part, fillCache));
        index.toEnd();
        index.previous();
      }
      loadDataBlock();
      data.toEnd();
    }
    return true;
  }

  /** Loads the data block of the current index entry. */
  private void loadDataBlock() throws IOException {
    data.release(); // before the window's memory is reused
    data.attach(sstableReader.data(part, index.block(), index.number(), fillCache, window));
  }

  @Override
  public byte[] keyBuffer() {
    return data.key();
  }

  @Override
  public int keyLength() {
    return data.keyLength();
  }

  @Override
  public long sequence() {
    return data.sequence();
  }

  @Override
  public byte kind() {
    return data.kind();
  }

  @Override
  public MemorySegment valueMemory() {
    return data.memory();
  }

  @Override
  public long valueOffset() {
    return data.valueOffset();
  }

  @Override
  public int valueLength() {
    return data.valueLength();
  }

  @Override
  public void close() {
    index.release();
    data.release();
    window.close();
    ended = true;
    alreadyPositioned = false;
  }
}
