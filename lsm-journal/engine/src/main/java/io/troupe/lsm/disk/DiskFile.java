package io.troupe.lsm.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file. Reads may run concurrently with everything; writes come from one thread at a time.
 */
public interface DiskFile extends Closeable {

  /** Writes the whole buffer at an offset, extending the file if necessary. */
  void write(long offset, ByteBuffer source) throws IOException;

  /**
   * Like {@link #write}, but uses direct I/O if possible. Meant for large, page-aligned writes that
   * will not be read soon. Waits for the disk and uses little CPU.
   */
  default void writeThrough(long offset, ByteBuffer source) throws IOException {
    write(offset, source);
  }

  /** Reads until the buffer is full or the file ends. Returns how many bytes were read. */
  int read(long offset, ByteBuffer target) throws IOException;

  /**
   * Like {@link #read}, but uses direct I/O if possible. Meant for large, page-aligned reads of
   * data that is not cached and will not be read again soon.
   */
  default int readDirectly(long offset, ByteBuffer target) throws IOException {
    return read(offset, target);
  }

  /**
   * Fills the buffer if that needs no wait for the disk. Otherwise returns false and keeps its
   * position.
   */
  default boolean readCached(long offset, ByteBuffer target) {
    return false;
  }

  /**
   * Makes the contents durable. After a failure their durability is unknown, and the call must
   * never be retried.
   */
  void force() throws IOException;

  /**
   * Starts write-back of a range, to shorten the next {@link #force}. Only a hint; errors are
   * reported by {@link #force}.
   */
  default void writeOut(long offset, long bytes) {}

  /** Evicts a range from the page cache, so that the next read goes to disk. Only a hint. */
  default void forget(long offset, long bytes) {}

  /** Punches a hole if supported; the range then reads as zeros. A failure only wastes space. */
  default void punch(long offset, long bytes) throws IOException {}

  /**
   * Preallocates the first {@code bytes} bytes, so that writing them cannot run out of space. The
   * file size is unchanged.
   *
   * @return false if the file system does not support preallocation; nothing is allocated then
   */
  default boolean reserve(long bytes) throws IOException {
    return false;
  }

  long size() throws IOException;

  /** Truncates the file. */
  void truncate(long size) throws IOException;
}
