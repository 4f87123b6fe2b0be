package io.troupe.transport;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether another stream fits into the drivers' directory. Their files are sparse, and a
 * process gets SIGBUS if it writes to one on a full file system. The full sizes of all processes'
 * files must therefore fit. Thread-safe.
 */
final class SharedMemorySpaceCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SharedMemorySpaceCheck.class);
  private static final long SCAN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MIB = 1 << 20;

  private final Path directory;
  private final long streamBytes;
  private long reservedBytes;
  private long lastScanNanos = System.nanoTime() - SCAN_INTERVAL_NANOS;

  SharedMemorySpaceCheck(Path directory, long streamBytes) {
    this.directory = directory;
    this.streamBytes = streamBytes;
  }

  /** Warns if the file system is so small that the driver can hardly serve other processes. */
  static void warnIfLessThan(long bytes, Path directory) {
    try {
      long total = Files.getFileStore(directory).getTotalSpace();
      if (total < bytes) {
        LOG.warn(
            "event=little-shared-memory directory={} mib={} cause=other processes need up to 96 MiB"
                + " each for data streams; enlarge it (for a container by --shm-size), or set"
                + " troupe.stream.directory",
            directory,
            total / MIB);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + directory, e);
    }
  }

  /**
   * Reserves space before streams are created.
   *
   * @throws IllegalStateException with the remedy, if there is not enough space
   */
  synchronized void check(int streams) {
    long needed = streams * streamBytes;
    long total;
    try {
      if (System.nanoTime() - lastScanNanos >= SCAN_INTERVAL_NANOS) {
        reservedBytes = totalFileSize();
        lastScanNanos = System.nanoTime();
      }
      total = Files.getFileStore(directory).getTotalSpace();
    } catch (IOException e) {
      throw new IllegalStateException("cannot read " + directory + ": " + e.getMessage(), e);
    }
    if (reservedBytes + needed > total) {
      throw new IllegalStateException(
          ("%s has %d MiB, files there may grow to %d MiB, and a connection needs %d MiB: enlarge"
                  + " it (for a container by --shm-size), or set troupe.stream.directory")
              .formatted(directory, total / MIB, reservedBytes / MIB, needed / MIB));
    }
    reservedBytes += needed;
  }

  private long totalFileSize() throws IOException {
    long[] sum = {0};
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes a) {
            sum[0] += a.isRegularFile() ? a.size() : 0;
            return FileVisitResult.CONTINUE;
          }

          /** Skips files that were just deleted or are not accessible. */
          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) {
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path d, IOException e) {
            return FileVisitResult.CONTINUE;
          }
        });
    return sum[0];
  }
}
