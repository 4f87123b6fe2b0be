package io.troupe.s3.store;

import io.troupe.actors.errors.Result;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.s3.protocol.ByteRange;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** An open file, which stays readable when its name is replaced. */
final class OpenFile implements AutoCloseable {
  private final UserVolume volume;
  private final OpenedFile opened;

  OpenFile(UserVolume volume, OpenedFile opened) {
    this.volume = volume;
    this.opened = opened;
  }

  long inode() {
    return opened.attributes().inode();
  }

  RangeReader read(ByteRange range) {
    return new RangeReader(volume, opened.handle(), range);
  }

  /** Writes a whole stream. No write is in flight afterwards, even after an exception. */
  void write(InputStream in, OptionalLong length, long offset) throws IOException {
    // One spare byte lets the first read of a small body see its end.
    byte[] own =
        new byte[(int) Math.min(length.orElse(BufferPool.OWN_BYTES) + 1, BufferPool.OWN_BYTES)];
    Deque<CompletableFuture<Result<Integer>>> inFlight = new ArrayDeque<>();
    try {
      long written = 0;
      for (boolean hasMore = true; hasMore; ) {
        await(inFlight, BufferPool.WINDOW - 1);
        byte[] buffer =
            length.orElse(Long.MAX_VALUE) - written < own.length ? own : nextBuffer(inFlight, own);
        if (buffer == own) {
          await(inFlight, 0);
        }
        int n = fill(in, buffer);
        inFlight.add(send(buffer, n, offset + written));
        written += n;
        hasMore = n == buffer.length;
      }
      await(inFlight, 0);
    } finally {
      inFlight.forEach(CompletableFuture::join);
    }
  }

  private byte[] nextBuffer(Deque<CompletableFuture<Result<Integer>>> inFlight, byte[] own) {
    Optional<byte[]> shared = volume.buffers().take(inFlight.isEmpty());
    while (shared.isEmpty() && !inFlight.isEmpty()) {
      await(inFlight, inFlight.size() - 1);
      shared = volume.buffers().take(inFlight.isEmpty());
    }
    return shared.orElse(own);
  }

  private int fill(InputStream in, byte[] buffer) throws IOException {
    try {
      return in.readNBytes(buffer, 0, buffer.length);
    } catch (IOException | RuntimeException e) {
      volume.buffers().release(buffer);
      throw e;
    }
  }

  private CompletableFuture<Result<Integer>> send(byte[] buffer, int length, long offset) {
    MemorySegment bytes = MemorySegment.ofArray(buffer).asSlice(0, length);
    return volume
        .start(() -> volume.fs().write(opened.handle(), offset, bytes, false))
        .whenComplete((_, _) -> volume.buffers().release(buffer));
  }

  private static void await(Deque<CompletableFuture<Result<Integer>>> inFlight, int allowed) {
    while (inFlight.size() > allowed) {
      inFlight.remove().join().orThrow();
    }
  }

  /** Whether the OSDs lack a range of the file. */
  boolean hasHoles() {
    return volume.call(() -> volume.fs().hasHoles(opened.handle()));
  }

  /** Makes the content and the size durable. */
  void sync() {
    volume.call(() -> volume.fs().fsync(opened.handle()));
  }

  /** Closes a file that was only read, without waiting. */
  void closeInBackground() {
    var unused = volume.start(() -> volume.fs().release(opened.handle()));
  }

  /** Ignores a failure, because content that matters has been synced. */
  @Override
  public void close() {
    volume.attempt(() -> volume.fs().release(opened.handle()));
  }
}
