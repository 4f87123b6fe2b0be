package io.troupe.bench.datareplication;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;

/** Writes files sequentially from one thread. Each chunk contains its index. */
final class SequentialWriteWorkload {
  static final int MIB = 1 << 20;

  private static final int SMALL = 4096;
  private static final int MAX_SMALL_WRITES = 1_000_000;
  private static final int LARGE_MIB = 256;

  private SequentialWriteWorkload() {}

  static List<BenchMeasurement> small(Path directory, Duration limit) throws IOException {
    BenchPassTimer watch = small(directory, limit, () -> true);
    return List.of(
        new BenchMeasurement("", MeasurementUnit.OPERATIONS, watch.perSecond()),
        new BenchMeasurement("p50", MeasurementUnit.MICROSECONDS, watch.microsAt(0.5)),
        new BenchMeasurement("p99", MeasurementUnit.MICROSECONDS, watch.microsAt(0.99)));
  }

  /** Writes and fsyncs 4 KiB at a time, and finally deletes the file. */
  static BenchPassTimer small(Path directory, Duration limit, BooleanSupplier shouldContinue)
      throws IOException {
    Path path = directory.resolve("small");
    ByteBuffer piece = piece(SMALL);
    BenchPassTimer watch = new BenchPassTimer(MAX_SMALL_WRITES, limit);
    try (FileChannel file = create(path)) {
      do {
        watch.start();
        write(file, piece, watch.count());
        file.force(false);
        watch.stop();
      } while (watch.shouldContinue() && shouldContinue.getAsBoolean());
    }
    verify(path, SMALL, watch.count());
    Files.delete(path);
    return watch;
  }

  static List<BenchMeasurement> large(Path directory) throws IOException {
    Path path = directory.resolve("large");
    double speed = large(path, LARGE_MIB);
    verify(path, MIB, LARGE_MIB);
    Files.delete(path);
    return List.of(new BenchMeasurement("", MeasurementUnit.MEBIBYTES, speed));
  }

  /** Writes 1 MiB at a time with one final fsync, and returns the MiB per second. */
  static double large(Path path, int mib) throws IOException {
    ByteBuffer piece = piece(MIB);
    long startNanos = System.nanoTime();
    try (FileChannel file = create(path)) {
      for (int i = 0; i < mib; i++) {
        write(file, piece, i);
      }
      file.force(false);
    }
    return mib * 1e9 / (System.nanoTime() - startNanos);
  }

  private static FileChannel create(Path path) throws IOException {
    return FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }

  private static ByteBuffer piece(int bytes) {
    byte[] noise = new byte[bytes];
    new Random(1).nextBytes(noise);
    return ByteBuffer.allocateDirect(bytes).put(noise);
  }

  private static void write(FileChannel file, ByteBuffer piece, int number) throws IOException {
    piece.clear().putInt(0, number);
    while (piece.hasRemaining()) {
      file.write(piece);
    }
  }

  private static void verify(Path path, int pieceBytes, int pieces) throws IOException {
    ByteBuffer expected = piece(pieceBytes);
    try (var in = Files.newInputStream(path)) {
      for (int i = 0; i < pieces; i++) {
        if (!ByteBuffer.wrap(in.readNBytes(pieceBytes)).equals(expected.clear().putInt(0, i))) {
          throw new DataMismatchException(path + ": block " + i + " is not what was written");
        }
      }
    }
  }
}
