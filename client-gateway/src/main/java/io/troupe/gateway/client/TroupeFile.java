package io.troupe.gateway.client;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.io.AwakeClock;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An open file. Reads and writes at offsets, in any order, by any number of threads; buffers belong
 * to a call until its stage completes. They may be of the heap or native. A read into memory of
 * {@code Arena.ofConfined()}, which only its own thread may use, is done when the call returns: for
 * several at a time take {@code Arena.ofShared()}. Memory of an arena that was closed is refused
 * with {@link IllegalArgumentException}; one that is closed while a read goes on makes that fail.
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
   * A file that was opened in a file system of inodes, see {@link TroupeClient#openFileSystem}.
   * Closing this gives the handle back.
   *
   * @param path names it in failures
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
   * Reads into what remains of the buffer.
   *
   * @return number of bytes, less than asked for only at the end of the file; the buffer's position
   *     moves by it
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
    return CallerMemory.readInto(destination, memory -> fs.read(handle, offset, memory))
        .thenApplyAsync(this::value);
  }

  /**
   * Writes what remains of the buffer, whose position moves to its limit. Durable after a flush.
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
    return fs.write(handle, offset, CallerMemory.toWriteFrom(source), false)
        .thenApplyAsync(this::value);
  }

  /**
   * Writes what remains of the buffer behind the end of the file, whose position moves to its
   * limit. Nobody else who appends to the file gets the same place, on whatever machine. Durable
   * after a flush.
   *
   * @return the offset at which it was written
   */
  public CompletionStage<Long> append(ByteBuffer source) {
    return append(MemorySegment.ofBuffer(source))
        .thenApply(
            offset -> {
              source.position(source.limit());
              return offset;
            });
  }

  /** Writes the whole segment behind the end of the file, in the same way. */
  public CompletionStage<Long> append(MemorySegment source) {
    return fs.append(handle, CallerMemory.toWriteFrom(source), false).thenApplyAsync(this::value);
  }

  /** Everything written so far is on stable storage when the stage completes. */
  public CompletionStage<Done> flush() {
    return fs.fsync(handle).thenApplyAsync(this::value);
  }

  /** What is known of the file now, with all that this client has written. */
  public CompletionStage<Attributes> stat() {
    return fs.getAttributes(inode).thenApplyAsync(this::value);
  }

  /** How long the file is now, with all that this client has written. */
  public CompletionStage<Long> size() {
    return stat().thenApply(Attributes::sizeBytes);
  }

  /** Cuts the file, or has it grow by a hole. */
  public CompletionStage<Attributes> truncate(long sizeBytes) {
    return fs.truncate(inode, sizeBytes).thenApplyAsync(this::value);
  }

  /**
   * Reads from an offset to the end, ahead of who asks for it. The stream is for one thread;
   * closing it leaves the file open.
   */
  public InputStream inputStream(long offset) {
    return new FileInput(this, offset);
  }

  /**
   * Writes from an offset on. Each piece is on its way when the call returns; a failure is told by
   * the next call. Up to 8 MiB are in flight at a time, so after a failure or a crash the end of
   * the file may have holes. All that was written is in the file after {@link OutputStream#flush}
   * or close, and durable after {@link #flush} of this file, which closing the stream leaves open.
   */
  public OutputStream outputStream(long offset) {
    AtomicLong next = new AtomicLong(offset);
    return new FileOutput(
        FileOutput.PIPELINED,
        piece -> write(piece, next.getAndAdd(piece.remaining())).thenApply(n -> Done.DONE));
  }

  /** The same behind the end of the file, as {@link #append(ByteBuffer)} does. */
  public OutputStream appendingStream() {
    return new FileOutput(FileOutput.SERIAL, piece -> append(piece).thenApply(offset -> Done.DONE));
  }

  /**
   * Closes, and waits until the OSDs have what was written: on their disks in a volume that always
   * waits for these, else within a second. Throws {@link FsException} if something is lost.
   */
  @Override
  public void close() {
    try {
      value(AwakeClock.await(fs.release(handle).toCompletableFuture(), CLOSE_SECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FsException(Errno.EINTR, path + ": interrupted while closing");
    } catch (ExecutionException | TimeoutException e) {
      throw new FsException(Errno.EIO, path + ": could not be closed in time");
    }
  }
}
