package io.troupe.bench.engine;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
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
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The baseline for commits: appends to a prewritten file, so that fdatasync has no metadata to
 * write. Each append begins and ends with its number.
 */
final class RawAppendBaseline implements AutoCloseable {
  private static final int FILE_BYTES = 128 << 20;

  /** Larger chunks create large folios, in which small writes are slower. */
  private static final int CHUNK = 64 << 10;

  private final FileChannel file;
  private long stamps;

  private RawAppendBaseline(FileChannel file) {
    this.file = file;
  }

  static RawAppendBaseline create(Path path) throws IOException {
    FileChannel file = FileChannel.open(path, CREATE_NEW, READ, WRITE);
    for (int at = 0; at < FILE_BYTES; at += CHUNK) {
      write(file, ByteBuffer.allocateDirect(CHUNK), at);
    }
    file.force(true);
    return new RawAppendBaseline(file);
  }

  List<BenchMeasurement> oneAtATime(int records, Duration limit) throws IOException {
    BenchPassTimer watch = appends(records * BenchRecordGenerator.BYTES, limit);
    return List.of(
        new BenchMeasurement("", MeasurementUnit.COMMITS, watch.perSecond()),
        new BenchMeasurement("p50", MeasurementUnit.MICROSECONDS, watch.microsAt(0.5)));
  }

  /** Syncs once per the given number of commits, which models ideal group commit. */
  List<BenchMeasurement> groups(int commits, Duration limit) throws IOException {
    BenchPassTimer watch = appends(commits * BenchRecordGenerator.BYTES, limit);
    return List.of(new BenchMeasurement("", MeasurementUnit.COMMITS, watch.perSecond() * commits));
  }

  private BenchPassTimer appends(int bytes, Duration limit) throws IOException {
    long first = stamps;
    ByteBuffer buffer = ByteBuffer.allocateDirect(bytes);
    BenchPassTimer watch = new BenchPassTimer(FILE_BYTES / bytes, limit);
    while (watch.shouldContinue()) {
      stamp(buffer, stamps++);
      long at = (long) watch.count() * bytes;
      watch.start();
      write(file, buffer, at);
      file.force(false);
      watch.stop();
    }
    verify(bytes, watch.count(), first);
    return watch;
  }

  /** Runs threads that append and sync independently. */
  List<BenchMeasurement> threads(int threads, int records, Duration limit) throws Exception {
    int bytes = records * BenchRecordGenerator.BYTES;
    AtomicInteger next = new AtomicInteger();
    long first = stamps;
    List<BenchMeasurement> measurements =
        ConcurrentCommitRunner.run(
            threads,
            FILE_BYTES / bytes,
            limit,
            () -> {
              int number = next.getAndIncrement();
              ByteBuffer buffer = ByteBuffer.allocateDirect(bytes);
              stamp(buffer, first + number);
              write(file, buffer, (long) number * bytes);
              file.force(false);
            });
    stamps += next.get();
    verify(bytes, next.get(), first);
    return measurements;
  }

  private static void stamp(ByteBuffer buffer, long number) {
    buffer.clear();
    buffer.putLong(0, number).putLong(buffer.limit() - Long.BYTES, number);
  }

  private static void write(FileChannel file, ByteBuffer buffer, long at) throws IOException {
    long to = at;
    while (buffer.hasRemaining()) {
      to += file.write(buffer, to);
    }
  }

  private void verify(int bytes, int count, long first) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocateDirect(bytes);
    for (int i = 0; i < count; i++) {
      buffer.clear();
      int n = file.read(buffer, (long) i * bytes);
      DataMismatchException.throwUnless(
          n == bytes
              && buffer.getLong(0) == first + i
              && buffer.getLong(bytes - Long.BYTES) == first + i,
          "append " + i + " is not in the file");
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
