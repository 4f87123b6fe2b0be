package io.troupe.lsm.wal;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads batches from the segment files while the log is being written. Buffers one chunk, or one
 * frame if that is larger. Not thread-safe.
 *
 * <p>The reader does not pin segments. If its segment is recycled, the new salt invalidates the
 * frames and the read fails with {@link GoneException}.
 */
public final class WalTailReader implements Closeable {

  private static final int BUFFER_BYTES = 64 << 10;

  private final Disk disk;
  private final WalSegments segments;
  private long next;
  private @Nullable DiskFile file;
  private long number;
  private long salt;
  private long offset; // of the next frame
  private ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
  private long bufferOffset; // the buffer's offset in the segment
  private WalFormat.@Nullable FrameHeader frame;
  private int batch; // index of the next batch in the frame
  private int batchAt; // its offset in the buffer
  private final WriteBatchCodec operations = new WriteBatchCodec();
  private int operationsAt;
  private int operationCount;

  /** Signals that the requested batch is no longer in the log. */
  public static final class GoneException extends IOException {
    private static final long serialVersionUID = 1;

    GoneException(long sequence, long oldest) {
      super("the log starts at batch " + oldest + ", and batch " + sequence + " was requested");
    }
  }

  /** Creates a reader that starts at sequence number {@code from}. */
  public WalTailReader(Disk disk, WalSegments segments, long from) {
    this.disk = disk;
    this.segments = segments;
    this.next = from;
  }

  /**
   * Advances to the next batch.
   *
   * @param limit the highest readable sequence number; all batches up to it must have been written
   * @return false if the limit has been reached
   * @throws GoneException if the batch is no longer in the log
   */
  public boolean next(long limit) throws IOException {
    if (next > limit) {
      return false;
    }
    while (!nextInFrame()) {
      nextFrame();
    }
    next++;
    return true;
  }

  /** Returns the current batch's sequence number. */
  public long sequence() {
    return next - 1;
  }

  /** Returns the current batch's epoch. */
  public int epoch() {
    WalFormat.FrameHeader current = frame;
    return current == null ? 0 : current.epoch();
  }

  /**
   * Returns the current batch's operations, including declarations; valid until the reader
   * advances.
   */
  public WriteBatchCodec operations() {
    return operations.over(buffer.array(), operationsAt, operationCount);
  }

  /** Returns the sequence number of the next batch. */
  public long position() {
    return next;
  }

  @Override
  public void close() throws IOException {
    DiskFile open = file;
    file = null;
    frame = null;
    if (open != null) {
      open.close();
    }
  }

  private boolean nextInFrame() {
    WalFormat.FrameHeader current = frame;
    while (current != null && batch < current.count()) {
      long sequence = current.firstSequence() + batch;
      operationCount = buffer.getInt(batchAt);
      operationsAt = batchAt + WalFormat.BATCH_BYTES;
      operations.over(buffer.array(), operationsAt, operationCount);
      while (operations.next()) {}
      batchAt = operationCount == 0 ? operationsAt : operations.end();
      batch++;
      if (sequence == next) {
        return true;
      }
    }
    return false;
  }

  /** Advances to the next frame, or to the next segment. */
  private void nextFrame() throws IOException {
    frame = null;
    if (file == null) {
      open(segments.segmentContaining(next).orElseThrow(this::gone));
    }
    WalFormat.FrameHeader found = find();
    if (found == null) {
      // In this order, because segments are released oldest first, perhaps concurrently.
      OptionalLong following = segments.after(number);
      if (!segments.has(number)) {
        throw gone();
      }
      if (following.isEmpty()) {
        throw new CorruptionException(
            WalFormat.fileName(number), offset, "batch " + next + " is corrupt");
      }
      open(following.getAsLong());
      return;
    }
    if (found.firstSequence() > next) {
      throw new CorruptionException(
          WalFormat.fileName(number),
          offset,
          "the frame starts at batch " + found.firstSequence() + ", expected " + next);
    }
    frame = found;
    batch = 0;
    batchAt = (int) (offset - bufferOffset) + WalFormat.FRAME_HEADER_BYTES;
    offset += WalFormat.padded(found.length());
  }

  /**
   * Returns the frame at the current offset, or null. Rereads the file if the buffer lacks it,
   * because the log may have grown.
   */
  private WalFormat.@Nullable FrameHeader find() throws IOException {
    long within = offset - bufferOffset;
    if (within >= 0 && within + WalFormat.FRAME_HEADER_BYTES <= buffer.limit()) {
      WalFormat.FrameHeader found = WalFormat.frameAt(buffer, (int) within, salt);
      if (found != null) {
        return found;
      }
    }
    read(BUFFER_BYTES);
    WalFormat.FrameHeader found = WalFormat.frameAt(buffer, 0, salt);
    if (found == null && buffer.limit() >= WalFormat.FRAME_HEADER_BYTES) {
      int length = buffer.getInt(0);
      DiskFile open = file;
      if (buffer.getLong(8) == salt
          && length > buffer.limit()
          && open != null
          && length <= open.size() - offset) {
        read(length);
        found = WalFormat.frameAt(buffer, 0, salt);
      }
    }
    return found;
  }

  private void read(int bytes) throws IOException {
    DiskFile open = file;
    if (open == null) {
      throw new IOException("the reader that tails the write-ahead log is closed");
    }
    if (buffer.capacity() < bytes || (buffer.capacity() > BUFFER_BYTES && bytes <= BUFFER_BYTES)) {
      buffer = ByteBuffer.allocate(bytes);
    }
    buffer.clear().limit(bytes);
    bufferOffset = offset;
    open.read(offset, buffer);
    buffer.flip();
  }

  private void open(long segment) throws IOException {
    close();
    String name = WalFormat.fileName(segment);
    try {
      DiskFile opened = disk.open(name);
      file = opened;
      number = segment;
      offset = 0;
      read(WalFormat.SEGMENT_HEADER_BYTES);
      WalFormat.SegmentHeader header = WalFormat.decodeHeader(name, buffer, opened.size());
      if (header.number() != segment) {
        throw new CorruptionException(
            name,
            16,
            "the file name does not match the header, which has log segment number "
                + header.number());
      }
      salt = header.salt();
      offset = WalFormat.SEGMENT_HEADER_BYTES;
    } catch (IOException e) {
      close();
      throw segments.has(segment) ? e : gone();
    }
  }

  private GoneException gone() {
    return new GoneException(next, segments.oldest());
  }
}
