package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectorySegmentDiskTest {
  private static final int SEGMENTS = 1_000;

  /** A listing allocates several objects per name, each at least this large. */
  private static final long OBJECT_BYTES = 16;

  @Test
  void findsSegmentsAndNotesWithoutListingTheDirectory(@TempDir Path dir) throws IOException {
    DirectorySegmentDisk disk = DirectorySegmentDisk.in(dir);
    disk.create(0).close();
    long withOneSegment = bytesAllocatedByLookups(disk);

    for (int id = 1; id < SEGMENTS; id++) {
      Files.createFile(dir.resolve("segment-%08d".formatted(id)));
    }

    assertThat(bytesAllocatedByLookups(disk) - withOneSegment).isLessThan(SEGMENTS * OBJECT_BYTES);
  }

  private static long bytesAllocatedByLookups(DirectorySegmentDisk disk) throws IOException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 3; i++) { // the JVM occasionally allocates for itself on this thread
      long before = threads.getCurrentThreadAllocatedBytes();
      assertThat(disk.has(0)).isTrue();
      assertThat(disk.has(SEGMENTS)).isFalse();
      assertThat(disk.readNote("missing")).isEmpty();
      disk.removeNote("missing");
      least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
    }
    return least;
  }
}
