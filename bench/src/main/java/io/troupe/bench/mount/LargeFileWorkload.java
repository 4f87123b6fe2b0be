package io.troupe.bench.mount;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Writes and reads one large file in calls of 1 MiB, each of which contains its index. */
final class LargeFileWorkload {
  private static final int CALL = 1 << 20;
  private static final int SMALL = 4 << 10;
  private static final int MAX_SMALL = 20_000;

  /** The write must complete, because the next pass reads the whole file. */
  private static final Duration NO_TIME_LIMIT = Duration.ofDays(1);

  private final Path path;
  private final int calls;
  private final KernelCacheDropper kernelCacheDropper;
  private final ByteBuffer content = ByteBuffer.allocateDirect(CALL);
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(CALL);

  LargeFileWorkload(Path path, int calls, KernelCacheDropper kernelCacheDropper) {
    this.path = path;
    this.calls = calls;
    this.kernelCacheDropper = kernelCacheDropper;
    byte[] random = new byte[CALL];
    new Random(1).nextBytes(random);
    content.put(random);
  }

  List<BenchMeasurement> write() throws IOException {
    BenchPassTimer watch = new BenchPassTimer(calls, NO_TIME_LIMIT);
    try (FileChannel file = FileChannel.open(path, CREATE, TRUNCATE_EXISTING, WRITE)) {
      while (watch.shouldContinue()) {
        content.clear().putInt(0, watch.count());
        watch.start();
        writeAll(file, content);
        watch.stop();
      }
      long start = System.nanoTime();
      file.force(true);
      watch.include(System.nanoTime() - start);
    }
    return List.of(new BenchMeasurement("", MeasurementUnit.MEBIBYTES, watch.perSecond()));
  }

  List<BenchMeasurement> read() throws IOException {
    kernelCacheDropper.drop();
    BenchPassTimer watch = new BenchPassTimer(calls, NO_TIME_LIMIT);
    try (FileChannel file = FileChannel.open(path, READ)) {
      while (watch.shouldContinue()) {
        buffer.clear();
        watch.start();
        while (buffer.hasRemaining() && file.read(buffer) >= 0) {}
        watch.stop();
        content.clear().putInt(0, watch.count() - 1);
        DataMismatchException.throwUnless(
            buffer.flip().equals(content), path + " differs in MiB " + (watch.count() - 1));
      }
    }
    return List.of(new BenchMeasurement("", MeasurementUnit.MEBIBYTES, watch.perSecond()));
  }

  /** Measures small sequential writes with fsync, in a separate file. */
  List<BenchMeasurement> smallWrites(Duration limit) throws IOException {
    BenchPassTimer watch = new BenchPassTimer(MAX_SMALL, limit);
    Path small = path.resolveSibling("small");
    try (FileChannel file = FileChannel.open(small, CREATE, TRUNCATE_EXISTING, READ, WRITE)) {
      while (watch.shouldContinue()) {
        content.clear().limit(SMALL).putInt(0, watch.count());
        watch.start();
        writeAll(file, content);
        file.force(true);
        watch.stop();
      }
      file.position(0);
      for (int i = 0; i < watch.count(); i++) {
        buffer.clear().limit(SMALL);
        while (buffer.hasRemaining() && file.read(buffer) >= 0) {}
        content.clear().limit(SMALL).putInt(0, i);
        DataMismatchException.throwUnless(
            buffer.flip().equals(content), small + " differs in write " + i);
      }
    }
    return List.of(
        new BenchMeasurement("", MeasurementUnit.OPERATIONS, watch.perSecond()),
        new BenchMeasurement("p50", MeasurementUnit.MICROSECONDS, watch.microsAt(0.5)));
  }

  private static void writeAll(FileChannel file, ByteBuffer from) throws IOException {
    while (from.hasRemaining()) {
      int unused = file.write(from);
    }
  }
}
