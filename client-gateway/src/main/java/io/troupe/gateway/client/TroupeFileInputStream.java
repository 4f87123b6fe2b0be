package io.troupe.gateway.client;

import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Objects;

/** Reads a file through the volume's read-ahead. Only small reads pass the stream's own buffer. */
final class TroupeFileInputStream extends InputStream {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_READ_BYTES = 8 << 20;

  private final TroupeFile file;
  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).limit(0);

  /** The file offset after the buffered bytes. */
  private long offset;

  private boolean closed;

  TroupeFileInputStream(TroupeFile file, long offset) {
    this.file = file;
    this.offset = offset;
  }

  private int readFile(byte[] to, int at, int length) throws IOException {
    if (closed) {
      throw new IOException("the stream is closed");
    }
    MemorySegment destination = MemorySegment.ofArray(to).asSlice(at, length);
    int read = PipelinedOutputStream.await(file.readStream(this, offset, destination));
    offset += read;
    return read;
  }

  /** Refills the buffer if needed. Returns false at the end of the file. */
  private boolean fill() throws IOException {
    if (!buffer.hasRemaining()) {
      buffer.limit(readFile(buffer.array(), 0, BUFFER_BYTES)).rewind();
    }
    return buffer.hasRemaining();
  }

  @Override
  public int read() throws IOException {
    return fill() ? buffer.get() & 0xFF : -1;
  }

  @Override
  public int read(byte[] to, int at, int length) throws IOException {
    Objects.checkFromIndexSize(at, length, to.length);
    int read = 0;
    if (length >= BUFFER_BYTES && !buffer.hasRemaining()) {
      read = readFile(to, at, Math.min(length, MAX_READ_BYTES));
    } else if (length > 0 && fill()) {
      read = Math.min(length, buffer.remaining());
      buffer.get(to, at, read);
    }
    return read == 0 && length > 0 ? -1 : read;
  }

  @Override
  public int available() {
    return buffer.remaining();
  }

  @Override
  public void close() {
    closed = true;
    buffer.limit(0);
    file.closeStream(this);
  }
}
