package io.troupe.lsm.table;

import io.troupe.lsm.memory.NativeMemoryAllocator;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A table cursor's read-ahead buffer, plus memory for one uncached block. Not thread-safe.
 *
 * <p>A scan starts reading ahead at its second consecutive cache miss, and doubles the size each
 * time. A compaction uses the maximum size from the start.
 */
final class SstableReadAheadBuffer {

  private static final int INITIAL_BYTES = 32 << 10;
  private static final int MAX_BYTES = ReadAheadBufferPool.BUFFER_BYTES;
  private static final int INITIAL_BODY_BYTES = 16 << 10;

  private final ReadAheadBufferPool buffers;
  private @Nullable ByteBuffer buffer; // acquired on demand
  private MemorySegment body = MemorySegment.NULL;
  private long start;
  private int filled;
  private int nextBytes;
  private int sequentialReads;
  private long expected = -1;

  private SstableReadAheadBuffer(ReadAheadBufferPool buffers, int sequentialReads, int nextBytes) {
    this.buffers = buffers;
    this.sequentialReads = sequentialReads;
    this.nextBytes = nextBytes;
  }

  static SstableReadAheadBuffer ofScan(ReadAheadBufferPool buffers) {
    return new SstableReadAheadBuffer(buffers, 0, INITIAL_BYTES);
  }

  static SstableReadAheadBuffer ofMerge(ReadAheadBufferPool buffers) {
    return new SstableReadAheadBuffer(buffers, 2, MAX_BYTES);
  }

  /** The bytes of a section, from position to limit; valid until the next call. */
  ByteBuffer section(
      OpenSstableCache tables,
      SstableReader sstableReader,
      long offset,
      int length,
      SstableSectionCodec codec)
      throws IOException {
    long end = offset + length;
    // Filters and index blocks lie between data blocks, so a small gap still counts as sequential.
    boolean follows = offset >= expected && offset - expected < MAX_BYTES;
    sequentialReads = expected < 0 || follows ? sequentialReads + 1 : 0;
    expected = end;
    ByteBuffer ahead = buffer;
    if (ahead != null && offset >= start && end <= start + filled) {
      return slice(ahead, offset, length);
    }
    if (ahead == null && sequentialReads >= 2 && length <= MAX_BYTES) {
      ahead = buffers.acquire();
      buffer = ahead;
    }
    if (ahead == null || sequentialReads < 2 || length > MAX_BYTES) {
      ByteBuffer bytes = codec.input(length);
      tables.read(sstableReader, offset, bytes);
      return bytes.flip();
    }
    int wanted = (int) Math.min(Math.max(nextBytes, length), sstableReader.sectionsEnd() - offset);
    nextBytes = Math.min(MAX_BYTES, 2 * nextBytes);
    filled = 0;
    tables.read(sstableReader, offset, ahead.clear().limit(wanted));
    start = offset;
    filled = wanted;
    return slice(ahead, offset, length);
  }

  /** Returns the buffer to the pool. */
  void close() {
    ByteBuffer ahead = buffer;
    if (ahead != null) {
      buffer = null;
      buffers.release(ahead);
    }
  }

  /** Returns memory for a block body, invalidating the previous one. */
  MemorySegment body(int length) {
    if (body.byteSize() < length || body.byteSize() > Math.max(MAX_BYTES, 4L * length)) {
      body = NativeMemoryAllocator.segment(Math.max(INITIAL_BODY_BYTES, length), 1);
    }
    return body;
  }

  private ByteBuffer slice(ByteBuffer ahead, long offset, int length) {
    int at = (int) (offset - start);
    return ahead.limit(at + length).position(at);
  }
}
