package io.troupe.bench.wan;

import io.troupe.bench.objects.PageCacheEvictor;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * A new file to which 4 KiB records are appended, each with an fsync. One thread at a time may use
 * it.
 */
final class SyncedLog {
  private static final int RECORD_BYTES = 4096;

  private final Path path;
  private int records;

  /** The result of one series of appends. */
  record Appends(double perSecond, double longestSeconds) {}

  SyncedLog(Path path) throws IOException {
    this.path = Files.createFile(path);
  }

  /** Appends at least one record, and continues until the condition holds. */
  Appends appendUntil(BooleanSupplier isDone, Runnable afterEach) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
      channel.position((long) records * RECORD_BYTES);
      int first = records;
      long start = System.nanoTime();
      long end = start;
      long longestNanos = 0;
      do {
        ByteBuffer record = ByteBuffer.wrap(content(records));
        while (record.hasRemaining()) {
          channel.write(record);
        }
        channel.force(true);
        records++;
        long now = System.nanoTime();
        longestNanos = Math.max(longestNanos, now - end);
        end = now;
        afterEach.run();
      } while (!isDone.getAsBoolean());
      return new Appends((records - first) * 1e9 / (end - start), longestNanos / 1e9);
    }
  }

  /** Reads all records past the mount's page cache. */
  void verify() throws IOException {
    PageCacheEvictor.drop(path);
    try (InputStream in = Files.newInputStream(path)) {
      for (int i = 0; i < records; i++) {
        DataMismatchException.throwUnless(
            Arrays.equals(in.readNBytes(RECORD_BYTES), content(i)),
            path + " differs in record " + i);
      }
      DataMismatchException.throwUnless(in.read() < 0, path + " is too long");
    }
  }

  private static byte[] content(int record) {
    byte[] bytes = new byte[RECORD_BYTES];
    new SplittableRandom(record).nextBytes(bytes);
    return bytes;
  }
}
