package io.troupe.bench.objects;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Runs the same reads and writes against any object store. Every 4 KiB block contains its number
 * and version, which reads verify outside the measured time.
 */
final class ObjectIoWorkload {
  private static final int BLOCK = 4 << 10;
  private static final int BLOCKS = BenchObjectStore.OBJECT_BYTES / BLOCK;
  private static final int MAX_SMALL = 20_000;

  private final BenchObjectStore objectBenchTarget;
  private final int objects;
  private final Duration limit;
  private final long[] versions;
  private final MemorySegment object =
      Arena.ofAuto().allocate(BenchObjectStore.OBJECT_BYTES, BLOCK);
  private final Random random = new Random(42);
  private long nextVersion = 1;

  ObjectIoWorkload(BenchObjectStore objectBenchTarget, int objects, Duration limit) {
    this.objectBenchTarget = objectBenchTarget;
    this.objects = objects;
    this.limit = limit;
    this.versions = new long[objects * BLOCKS];
  }

  private void stamp(MemorySegment data, int firstBlock) {
    for (int i = 0; i < data.byteSize() / BLOCK; i++) {
      versions[firstBlock + i] = nextVersion;
      MemorySegment block = data.asSlice((long) i * BLOCK, BLOCK);
      block.fill((byte) nextVersion);
      block.setAtIndex(ValueLayout.JAVA_LONG, 0, firstBlock + i);
      block.setAtIndex(ValueLayout.JAVA_LONG, 1, nextVersion);
    }
    nextVersion++;
  }

  private void check(MemorySegment data, int firstBlock) {
    for (int i = 0; i < data.byteSize() / BLOCK; i++) {
      long version = versions[firstBlock + i];
      MemorySegment block = data.asSlice((long) i * BLOCK, BLOCK);
      DataMismatchException.throwUnless(
          block.get(ValueLayout.JAVA_LONG_UNALIGNED, 0) == firstBlock + i
              && block.get(ValueLayout.JAVA_LONG_UNALIGNED, 8) == version
              && block.get(ValueLayout.JAVA_BYTE, BLOCK - 1) == (byte) version,
          "block " + (firstBlock + i) + " has wrong data");
    }
  }

  /** Writes new objects, with one final sync. */
  List<BenchMeasurement> writes() throws Exception {
    objectBenchTarget.clear();
    Arrays.fill(versions, 0);
    BenchPassTimer watch =
        new BenchPassTimer(objects, Duration.ofDays(1)); // later passes read all objects
    while (watch.shouldContinue()) {
      int o = watch.count();
      stamp(object, o * BLOCKS);
      watch.start();
      objectBenchTarget.write(o, 0, object);
      watch.stop();
    }
    long start = System.nanoTime();
    objectBenchTarget.sync();
    watch.include(System.nanoTime() - start);
    return List.of(new BenchMeasurement("", MeasurementUnit.MEBIBYTES, watch.perSecond()));
  }

  List<BenchMeasurement> overwrites() throws Exception {
    MemorySegment block = object.asSlice(0, BLOCK);
    BenchPassTimer watch = new BenchPassTimer(MAX_SMALL, limit);
    while (watch.shouldContinue()) {
      int b = random.nextInt(objects * BLOCKS);
      stamp(block, b);
      watch.start();
      objectBenchTarget.write(b / BLOCKS, b % BLOCKS * BLOCK, block);
      objectBenchTarget.sync();
      watch.stop();
    }
    return List.of(
        new BenchMeasurement("", MeasurementUnit.OPERATIONS, watch.perSecond()),
        new BenchMeasurement("p50", MeasurementUnit.MICROSECONDS, watch.microsAt(0.5)));
  }

  List<BenchMeasurement> coldReads() throws Exception {
    objectBenchTarget.dropCache();
    return reads();
  }

  List<BenchMeasurement> warmReads() throws Exception {
    var unused = reads();
    return reads();
  }

  private List<BenchMeasurement> reads() throws Exception {
    BenchPassTimer watch = new BenchPassTimer(objects, limit);
    while (watch.shouldContinue()) {
      int o = watch.count();
      watch.start();
      MemorySegment read = objectBenchTarget.read(o, 0, BenchObjectStore.OBJECT_BYTES);
      watch.stop();
      check(read, o * BLOCKS);
    }
    return List.of(new BenchMeasurement("", MeasurementUnit.MEBIBYTES, watch.perSecond()));
  }

  List<BenchMeasurement> smallReads() throws Exception {
    BenchPassTimer watch = new BenchPassTimer(MAX_SMALL, limit);
    while (watch.shouldContinue()) {
      int b = random.nextInt(objects * BLOCKS);
      watch.start();
      MemorySegment read = objectBenchTarget.read(b / BLOCKS, b % BLOCKS * BLOCK, BLOCK);
      watch.stop();
      check(read, b);
    }
    return List.of(
        new BenchMeasurement("", MeasurementUnit.OPERATIONS, watch.perSecond()),
        new BenchMeasurement("p99", MeasurementUnit.MICROSECONDS, watch.microsAt(0.99)));
  }
}
