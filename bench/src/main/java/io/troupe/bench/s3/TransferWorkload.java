package io.troupe.bench.s3;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Stores objects in one server, and reads and verifies them. */
final class TransferWorkload {
  static final String BUCKET = "bench";
  static final int CALLERS = 16;
  private static final int SMALL_BYTES = 4 << 10;
  private static final int MIB = 1 << 20;

  private final S3Client s3;
  private int pass;

  TransferWorkload(S3Client s3) {
    this.s3 = s3;
    s3.createBucket(r -> r.bucket(BUCKET));
  }

  /** Returns the same incompressible bytes for each length. */
  private static byte[] block(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  private static byte[] numbered(byte[] block, int number) {
    return ByteBuffer.wrap(block).putInt(0, number).array();
  }

  static Path writeSource(Path file, int mebibytes) throws IOException {
    byte[] block = block(MIB);
    try (OutputStream out = Files.newOutputStream(file)) {
      for (int i = 0; i < mebibytes; i++) {
        out.write(numbered(block, i));
      }
    }
    return file;
  }

  List<BenchMeasurement> small(int objects) {
    String prefix = "small-" + pass++ + "/";
    byte[] block = block(SMALL_BYTES);
    double puts =
        callsPerSecond(
            objects,
            i ->
                !s3.putObject(
                        r -> r.bucket(BUCKET).key(prefix + i),
                        RequestBody.fromBytes(numbered(block.clone(), i)))
                    .eTag()
                    .isEmpty());
    double gets =
        callsPerSecond(
            objects,
            i ->
                Arrays.equals(
                    s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(prefix + i)).asByteArrayUnsafe(),
                    numbered(block.clone(), i)));
    return List.of(
        new BenchMeasurement("PUT", MeasurementUnit.OPERATIONS, puts),
        new BenchMeasurement("GET", MeasurementUnit.OPERATIONS, gets));
  }

  /** Runs calls that return whether their result is right. */
  private static double callsPerSecond(int calls, IntFunction<Boolean> call) {
    long start = System.nanoTime();
    boolean areRight =
        IntStream.range(0, CALLERS)
            .boxed()
            .gather(
                Gatherers.mapConcurrent(
                    CALLERS,
                    first ->
                        IntStream.iterate(first, i -> i < calls, i -> i + CALLERS)
                            .allMatch(call::apply)))
            .allMatch(Boolean::booleanValue);
    DataMismatchException.throwUnless(areRight, "a small object is wrong");
    return calls * 1e9 / (System.nanoTime() - start);
  }

  /** Transfers a file from {@link #writeSource} with one request in each direction. */
  List<BenchMeasurement> large(Path source) throws IOException {
    int mebibytes = (int) (Files.size(source) / MIB);
    long start = System.nanoTime();
    s3.putObject(r -> r.bucket(BUCKET).key("large"), source);
    long stored = System.nanoTime();
    verify("large", mebibytes);
    long read = System.nanoTime();
    s3.deleteObject(r -> r.bucket(BUCKET).key("large"));
    return List.of(
        new BenchMeasurement("PUT", MeasurementUnit.MEBIBYTES, mebibytes * 1e9 / (stored - start)),
        new BenchMeasurement("GET", MeasurementUnit.MEBIBYTES, mebibytes * 1e9 / (read - stored)));
  }

  /** Compares an object with the content of {@link #writeSource}. */
  void verify(String key, int mebibytes) throws IOException {
    byte[] expected = block(MIB);
    byte[] found = new byte[MIB];
    try (InputStream in = s3.getObject(r -> r.bucket(BUCKET).key(key))) {
      for (int i = 0; i < mebibytes; i++) {
        DataMismatchException.throwUnless(
            in.readNBytes(found, 0, MIB) == MIB && Arrays.equals(found, numbered(expected, i)),
            key + " is wrong in MiB " + i);
      }
      DataMismatchException.throwUnless(in.read() < 0, key + " is too long");
    }
  }
}
