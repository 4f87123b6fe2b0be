package io.troupe.s3.store;

import io.troupe.actors.errors.Result;
import io.troupe.s3.protocol.ByteRange;
import io.troupe.s3.protocol.S3Error;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads a range of a file, with several reads in flight. */
public final class RangeReader extends InputStream {
  private record Fetch(byte[] buffer, int length, CompletableFuture<Result<Integer>> reply) {}

  private final UserVolume volume;
  private final long handle;
  private final long end;
  private final byte[] own;
  private final Deque<Fetch> fetches = new ArrayDeque<>();
  private ByteBuffer current = ByteBuffer.allocate(0);
  private long next;

  RangeReader(UserVolume volume, long handle, ByteRange range) {
    this.volume = volume;
    this.handle = handle;
    this.next = range.offset();
    this.end = range.offset() + range.length();
    this.own = new byte[(int) Math.min(range.length(), BufferPool.OWN_BYTES)];
  }

  /** Returns a reader for a range of content that is in memory. */
  static RangeReader of(UserVolume volume, byte[] content, ByteRange range) {
    int from = (int) range.offset();
    byte[] bytes = Arrays.copyOfRange(content, from, from + (int) range.length());
    RangeReader reader = new RangeReader(volume, 0, new ByteRange(0, 0));
    reader.fetches.add(
        new Fetch(bytes, bytes.length, CompletableFuture.completedFuture(Result.ok(bytes.length))));
    return reader;
  }

  /** Whether {@link #nextBuffer} has returned all bytes. */
  public boolean isAtEnd() {
    return next == end && fetches.isEmpty();
  }

  /** Returns the next bytes, which are valid until the next call; none at the end. */
  public ByteBuffer nextBuffer() {
    releaseCurrent();
    readAhead();
    if (!fetches.isEmpty()) {
      Fetch first = fetches.element();
      if (first.reply().join().orThrow() != first.length()) {
        throw S3Error.SERVICE_UNAVAILABLE.because("the file was truncated while it was read");
      }
      current = ByteBuffer.wrap(fetches.remove().buffer(), 0, first.length());
    }
    return current;
  }

  private void releaseCurrent() {
    volume.buffers().release(current.array());
    current = ByteBuffer.allocate(0);
  }

  private void readAhead() {
    while (next < end && fetches.size() < BufferPool.WINDOW) {
      Optional<byte[]> shared =
          end - next <= own.length ? Optional.empty() : volume.buffers().take(fetches.isEmpty());
      if (shared.isEmpty() && !fetches.isEmpty()) {
        return;
      }
      byte[] buffer = shared.orElse(own);
      int length = (int) Math.min(buffer.length, end - next);
      long offset = next;
      MemorySegment destination = MemorySegment.ofArray(buffer).asSlice(0, length);
      fetches.add(
          new Fetch(
              buffer, length, volume.start(() -> volume.fs().read(handle, offset, destination))));
      next += length;
    }
  }

  @Override
  public int read() {
    return current.hasRemaining() || nextBuffer().hasRemaining() ? current.get() & 0xff : -1;
  }

  @Override
  public int read(byte[] to, int offset, int max) {
    if (max > 0 && !current.hasRemaining() && !nextBuffer().hasRemaining()) {
      return -1;
    }
    int n = Math.min(max, current.remaining());
    current.get(to, offset, n);
    return n;
  }

  @Override
  public void close() {
    releaseCurrent();
    while (!fetches.isEmpty()) {
      Fetch fetch = fetches.remove();
      fetch.reply().join();
      volume.buffers().release(fetch.buffer());
    }
    next = end;
  }
}
