package io.troupe.gateway.client;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.rpc.SuspendExcludingClock;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An open file, for positional reads and writes in any order and from any number of threads.
 * Buffers may be heap or native memory, and belong to a call until its stage completes.
 *
 * <p>A read into memory of {@code Arena.ofConfined()} blocks until it is complete; use {@code
 * Arena.ofShared()} for concurrent reads. Memory of a closed arena is rejected with {@link
 * IllegalArgumentException}, and closing the arena during a read fails that read.
 */
public final class TroupeFile implements AutoCloseable {
  private static final long CLOSE_SECONDS = 30;

  private final String path;
  private final InodeFileSystem fs;
  private final long handle;
  private final long inode;

  private TroupeFile(String path, InodeFileSystem fs, OpenedFile opened) {
    this.path = path;
    this.fs = fs;
    this.handle = opened.handle();
    this.inode = opened.attributes().inode();
  }

  /**
   * Wraps a handle of an inode-based file system; see {@link TroupeClient#openFileSystem}. Closing
   * the file releases the handle.
   *
   * @param path the name to use in error messages
   */
  public static TroupeFile of(String path, InodeFileSystem fs, OpenedFile opened) {
    return new TroupeFile(path, fs, opened);
  }

  private <T> T value(Result<T> result) {
    return switch (result) {
      case Result.Ok<T>(T value) -> value;
      case Result.Failed<T>(Errno errno, String detail) ->
          throw new FsException(errno, path + ": " + detail);
    };
  }

  /**
   * Reads into the buffer's remaining space, and advances its position.
   *
   * @return the number of bytes read, which is short only at the end of the file
   */
  public CompletionStage<Integer> read(ByteBuffer destination, long offset) {
    return read(MemorySegment.ofBuffer(destination), offset)
        .thenApply(
            n -> {
              destination.position(destination.position() + n);
              return n;
            });
  }

  /** Reads into the segment from its start. */
  public CompletionStage<Integer> read(MemorySegment destination, long offset) {
    return CrossThreadBufferAdapter.readInto(destination, memory -> fs.read(handle, offset, memory))
        .thenApplyAsync(this::value);
  }

  /**
   * Writes the buffer's remaining bytes, and advances its position to the limit. Durable after a
   * flush.
   */
  public CompletionStage<Integer> write(ByteBuffer source, long offset) {
    return write(MemorySegment.ofBuffer(source), offset)
        .thenApply(
            n -> {
              source.position(source.limit());
              return n;
            });
  }

  /** Writes the whole segment. Durable after a flush. */
  public CompletionStage<Integer> write(MemorySegment source, long offset) {
    return fs.write(handle, offset, CrossThreadBufferAdapter.toWriteFrom(source), false)
        .thenApplyAsync(this::value);
  }

  /**
   * Appends the buffer's remaining bytes, and advances its position to the limit. Concurrent
   * appends never overlap, even across machines. Durable after a flush.
   *
   * @return the offset at which the data was written
   */
  public CompletionStage<Long> append(ByteBuffer source) {
    return append(MemorySegment.ofBuffer(source))
        .thenApply(
            offset -> {
              source.position(source.limit());
              return offset;
            });
  }

  /** Appends the whole segment, like {@link #append(ByteBuffer)}. */
  public CompletionStage<Long> append(MemorySegment source) {
    return fs.append(handle, CrossThreadBufferAdapter.toWriteFrom(source), false)
        .thenApplyAsync(this::value);
  }

  /** Everything written so far is on stable storage when the stage completes. */
  public CompletionStage<Done> flush() {
    return fs.fsync(handle).thenApplyAsync(this::value);
  }

  /** Returns the current attributes, including all writes of this client. */
  public CompletionStage<Attributes> stat() {
    return fs.getAttributes(inode).thenApplyAsync(this::value);
  }

  /** Returns the current size, including all writes of this client. */
  public CompletionStage<Long> size() {
    return stat().thenApply(Attributes::sizeBytes);
  }

  /** Truncates the file, or extends it with a hole. */
  public CompletionStage<Attributes> truncate(long sizeBytes) {
    return fs.truncate(inode, sizeBytes).thenApplyAsync(this::value);
  }

  /**
   * Returns a stream that reads from an offset to the end, with read-ahead. It is not thread-safe,
   * and closing it leaves the file open.
   */
  public InputStream inputStream(long offset) {
    return new TroupeFileInputStream(this, offset);
  }

  CompletionStage<Integer> readStream(InputStream stream, long offset, MemorySegment destination) {
    return fs.readStream(handle, stream, offset, destination).thenApply(this::value);
  }

  void closeStream(InputStream stream) {
    fs.closeStream(handle, stream);
  }

  /**
   * Returns a stream that writes asynchronously from an offset on; a later call reports any
   * failure. Up to 8 MiB are in flight, so after a failure or crash the end of the file may have
   * holes. The data is in the file after {@link OutputStream#flush} or close, and durable after
   * this file's {@link #flush}. Closing the stream leaves the file open.
   */
  public OutputStream outputStream(long offset) {
    AtomicLong next = new AtomicLong(offset);
    return new PipelinedOutputStream(
        PipelinedOutputStream.PIPELINED,
        piece -> write(piece, next.getAndAdd(piece.remaining())).thenApply(n -> Done.DONE));
  }

  /** Like {@link #outputStream}, but writes with {@link #append(ByteBuffer)}. */
  public OutputStream appendingStream() {
    return new PipelinedOutputStream(
        PipelinedOutputStream.SERIAL, piece -> append(piece).thenApply(offset -> Done.DONE));
  }

  /**
   * Closes the file, and waits until the OSDs have its data. With durability "always" the data is
   * then on disk, and otherwise within a second. Throws {@link FsException} if a write was lost.
   */
  @Override
  public void close() {
    try {
      value(SuspendExcludingClock.await(fs.release(handle).toCompletableFuture(), CLOSE_SECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FsException(Errno.EINTR, path + ": interrupted while closing");
    } catch (ExecutionException | TimeoutException e) {
      throw new FsException(
          Errno.EIO, path + ": could not be closed in time; its writes may not have been flushed");
    }
  }
}
