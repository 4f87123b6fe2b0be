package io.troupe.bench.engines;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Samples the size of a directory, and tracks its peak. */
final class DiskUsageSampler implements AutoCloseable {
  private static final long POLL_NANOS = 50_000_000;
  static final double MIB = 1 << 20;

  private final AtomicLong peak = new AtomicLong();
  private final Path directory;
  private final Thread sampler;
  private volatile boolean closed;

  private DiskUsageSampler(Path directory) {
    this.directory = directory;
    this.sampler = Thread.ofPlatform().daemon().name("space").unstarted(this::sample);
  }

  static DiskUsageSampler watch(Path directory) {
    DiskUsageSampler diskUsageSampler = new DiskUsageSampler(directory);
    diskUsageSampler.sampler.start();
    return diskUsageSampler;
  }

  private void sample() {
    while (!closed) {
      peak.accumulateAndGet(of(directory), Math::max);
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  double peakMib() {
    return peak.accumulateAndGet(of(directory), Math::max) / MIB;
  }

  static double mib(Path directory) {
    return of(directory) / MIB;
  }

  private static long of(Path directory) {
    AtomicLong bytes = new AtomicLong();
    try {
      Files.walkFileTree(
          directory,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes a) {
              bytes.addAndGet(a.size());
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
              if (e instanceof NoSuchFileException) {
                return FileVisitResult.CONTINUE;
              }
              throw e;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.get();
  }

  @Override
  public void close() {
    closed = true;
  }
}
