package io.troupe.transport;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the free space in the drivers' directory, to choose the sizes of streams. Sparse files
 * count in full, because they are about to be allocated or belong to an older release. If processes
 * reserve the same space, {@link LogBufferAllocator} refuses one of them. Thread-safe.
 */
final class SharedMemorySpace {
  private static final long SCAN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A scan may miss the files of reservations that are younger than this. */
  private static final long CREATION_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long MIB = 1 << 20;

  /** Left for a mount's other files, and for processes that reserve at the same time. */
  static final long MARGIN_BYTES = 2 * MIB;

  /** The directory is too full. The message names the remedy. */
  static final class ShortageException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    private ShortageException(String message) {
      super(message);
    }
  }

  private record Reservation(long bytes, long nanos) {}

  private final Path directory;
  private final List<Reservation> recent = new ArrayList<>();

  /** The sizes that the last scan has counted. */
  private final Map<Path, Long> scanned = new HashMap<>();

  private final Set<Path> refused = new HashSet<>();
  private long freeBytes = Long.MAX_VALUE;
  private long lastScanNanos = System.nanoTime() - SCAN_INTERVAL_NANOS;

  SharedMemorySpace(Path directory) {
    this.directory = directory;
  }

  long total() {
    return directory.toFile().getTotalSpace();
  }

  /** Returns the space that no file can grow into. Scans the directory at most once a second. */
  synchronized long free() {
    long now = System.nanoTime();
    if (now - lastScanNanos >= SCAN_INTERVAL_NANOS) {
      recent.removeIf(r -> now - r.nanos > CREATION_NANOS);
      try {
        // The usable space also reflects deleted files that are still mapped, and other users'
        // files.
        freeBytes =
            Math.min(usable(), total() - totalFileSize() - MARGIN_BYTES)
                - recent.stream().mapToLong(Reservation::bytes).sum();
      } catch (IOException e) {
        throw new IllegalStateException("cannot read " + directory + ": " + e.getMessage(), e);
      }
      lastScanNanos = System.nanoTime();
    }
    return freeBytes;
  }

  /**
   * See {@link TermLengths#granted}. Does not scan while the space suffices for the longest terms.
   */
  synchronized int grantedTerm(int current, int mayGrow) {
    long total = total();
    long estimate = Math.min(usable(), freeBytes);
    boolean isAmple = TermLengths.affordable(estimate, total, 1) == TermLengths.MAX;
    return TermLengths.granted(current, isAmple ? estimate : free(), total, mayGrow);
  }

  private long usable() {
    return directory.toFile().getUsableSpace() - MARGIN_BYTES;
  }

  /** Reserves space for files that are about to be created. */
  synchronized boolean tryReserve(long bytes) {
    if (Math.min(free(), usable()) < bytes) {
      return false;
    }
    freeBytes -= bytes;
    recent.add(new Reservation(bytes, System.nanoTime()));
    return true;
  }

  /** Reserves space, or throws the {@link #shortage}. */
  void reserve(long bytes) {
    if (!tryReserve(bytes)) {
      throw shortage(bytes);
    }
  }

  /**
   * Reserves space that includes an existing file, or throws the {@link #shortage}. After a refusal
   * the file no longer counts, because a refused client sends no data.
   */
  synchronized void reserveIncluding(Path file, long bytes) {
    long unused = free();
    Long counted = scanned.remove(file);
    freeBytes += counted == null ? 0 : counted;
    refused.add(file);
    reserve(bytes);
    refused.remove(file);
  }

  ShortageException shortage(long bytes) {
    return new ShortageException(
        ("%s has %d MiB, of which %d MiB are available, and data streams need %d MiB: enlarge"
                + " it (for a container by --shm-size), or set troupe.stream.directory")
            .formatted(
                directory,
                total() / MIB,
                Math.max(0, Math.min(free(), usable())) / MIB,
                Math.ceilDiv(bytes, MIB)));
  }

  private long totalFileSize() throws IOException {
    scanned.clear();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes a) {
            if (a.isRegularFile()) {
              scanned.put(file.toAbsolutePath().normalize(), a.size());
            }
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
    refused.retainAll(scanned.keySet());
    refused.forEach(scanned::remove);
    return scanned.values().stream().mapToLong(Long::longValue).sum();
  }
}
