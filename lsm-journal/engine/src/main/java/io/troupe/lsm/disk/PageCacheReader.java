package io.troupe.lsm.disk;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Reads a file only from the kernel's page cache. A channel hides its descriptor, so the first read
 * opens another one. Thread-safe.
 */
final class PageCacheReader implements AutoCloseable {
  private final Path path;
  private int descriptor = -1;
  private boolean isClosed;

  PageCacheReader(Path path) {
    this.path = path;
  }

  /** See {@link DiskFile#readCached}. */
  synchronized boolean read(long offset, ByteBuffer target) {
    if (descriptor < 0 && !isClosed) {
      descriptor = FileRangeSyscalls.openForReading(path);
    }
    return descriptor >= 0 && FileRangeSyscalls.readWithoutWaiting(descriptor, offset, target);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    if (descriptor >= 0) {
      FileRangeSyscalls.close(descriptor);
      descriptor = -1;
    }
  }
}
