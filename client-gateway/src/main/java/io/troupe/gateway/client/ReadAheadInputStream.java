package io.troupe.gateway.client;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * Reads a file in chunks, and prefetches the next while one is consumed. Holds two chunks in
 * memory.
 */
final class ReadAheadInputStream extends InputStream {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int FIRST_CHUNK_BYTES = 1 << 16;

  private final TroupeFile file;

  /** The file offset of the chunk that is being prefetched. */
  private long offset;

  private ByteBuffer current = ByteBuffer.allocate(0);
  private ByteBuffer prefetchBuffer;
  private CompletionStage<Integer> reading;
  private boolean closed;

  ReadAheadInputStream(TroupeFile file, long offset) {
    this.file = file;
    this.offset = offset;
    this.prefetchBuffer = ByteBuffer.allocate(FIRST_CHUNK_BYTES); // enough for many files
    this.reading = file.read(prefetchBuffer, offset);
  }

  /** Refills the buffer if needed. Returns false at the end of the file. */
  private boolean fill() throws IOException {
    if (closed) {
      throw new IOException("the stream is closed");
    }
    if (current.hasRemaining()) {
      return true;
    }
    int read = PipelinedOutputStream.await(reading);
    ByteBuffer filledBuffer = prefetchBuffer.flip();
    offset += read;
    prefetchBuffer =
        current.capacity() == CHUNK_BYTES ? current.clear() : ByteBuffer.allocate(CHUNK_BYTES);
    current = filledBuffer;
    reading = file.read(prefetchBuffer, offset);
    return read > 0;
  }

  @Override
  public int read() throws IOException {
    return fill() ? current.get() & 0xFF : -1;
  }

  @Override
  public int read(byte[] to, int at, int length) throws IOException {
    Objects.checkFromIndexSize(at, length, to.length);
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int n = Math.min(length, current.remaining());
    current.get(to, at, n);
    return n;
  }

  @Override
  public int available() {
    return closed ? 0 : current.remaining();
  }

  @Override
  public void close() {
    closed = true;
  }
}
