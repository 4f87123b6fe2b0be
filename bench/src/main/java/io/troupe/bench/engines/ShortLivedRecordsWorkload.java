package io.troupe.bench.engines;

import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;

/**
 * Measures short-lived files of three records each. A file is deleted after ten thousand further
 * creates, or at the end. Each batch creates ten files and deletes ten.
 */
final class ShortLivedRecordsWorkload implements EngineWorkload {
  private static final int DIRECTORIES = 16;
  private static final int LIVE_FILES = 10_000;
  private static final int FILES_PER_BATCH = 10;

  private static final byte ENTRY = 1;
  private static final byte INODE = 2;
  private static final byte BLOCKS = 3;
  private static final int ENTRY_BYTES = 64;
  private static final int INODE_BYTES = 200;
  private static final int BLOCKS_BYTES = 120;

  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    EngineBenchConfig workloadConfig = setup.in("churn");
    long files = Math.max(2 * LIVE_FILES, setup.records() / 4);
    try (BenchKeyValueStore engine = workloadConfig.open()) {
      try (DiskUsageSampler diskUsageSampler = DiskUsageSampler.watch(workloadConfig.directory())) {
        churn(engine, LIVE_FILES);
        long startNanos = System.nanoTime();
        churn(engine, files);
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        measurements.add("churn", MeasurementUnit.FILES, files / seconds);
        measurements.add("churn, most space", MeasurementUnit.SPACE, diskUsageSampler.peakMib());
      }
      measurements.add("churn, list 16 emptied", MeasurementUnit.MILLISECONDS, list(engine));
      engine.awaitIdle();
      measurements.add("churn, list at rest", MeasurementUnit.MILLISECONDS, list(engine));
      RangeScanResultVerifier nothing = RangeScanResultVerifier.ordered();
      engine.scan(new byte[] {0}, KeyValueGenerator.prefixEnd(new byte[0]), nothing);
      nothing.expect("after the churn", 0, 0);
    }
    measurements.add(
        "churn, space after close",
        MeasurementUnit.SPACE,
        DiskUsageSampler.mib(workloadConfig.directory()));
  }

  private static void churn(BenchKeyValueStore engine, long files) throws Exception {
    for (long first = 0; first < files + LIVE_FILES; first += FILES_PER_BATCH) {
      BenchWriteBatch batch = new BenchWriteBatch();
      for (long file = first; file < first + FILES_PER_BATCH; file++) {
        if (file < files) {
          create(batch, file);
        }
        if (file >= LIVE_FILES) {
          delete(batch, file - LIVE_FILES);
        }
      }
      if (batch.size() > 0) {
        engine.write(batch);
      }
      if (first < files && first % (100 * FILES_PER_BATCH) == 0) {
        DataMismatchException.throwUnless(
            engine.get(inode(first)) != null, "a file's record is missing from the store");
      }
    }
  }

  private static void create(BenchWriteBatch batch, long file) {
    batch
        .put(entry(file), KeyValueGenerator.value(file, ENTRY_BYTES))
        .put(inode(file), KeyValueGenerator.value(file, INODE_BYTES))
        .put(blocks(file), KeyValueGenerator.value(file, BLOCKS_BYTES));
  }

  private static void delete(BenchWriteBatch batch, long file) {
    batch.delete(entry(file)).delete(inode(file)).delete(blocks(file));
  }

  private static byte[] entry(long file) {
    byte[] key = key(ENTRY, file % DIRECTORIES, 1 + 2 * KeyValueGenerator.NUMBER_BYTES);
    KeyValueGenerator.putNumber(
        key, 1 + KeyValueGenerator.NUMBER_BYTES, KeyValueGenerator.mix(file));
    return key;
  }

  private static byte[] inode(long file) {
    return key(INODE, file, 16);
  }

  private static byte[] blocks(long file) {
    return key(BLOCKS, file, 24);
  }

  private static byte[] key(byte kind, long number, int length) {
    byte[] key = new byte[length];
    key[0] = kind;
    KeyValueGenerator.putNumber(key, 1, number);
    return key;
  }

  private static double list(BenchKeyValueStore engine) throws Exception {
    long startNanos = System.nanoTime();
    for (int directory = 0; directory < DIRECTORIES; directory++) {
      byte[] prefix = key(ENTRY, directory, 1 + KeyValueGenerator.NUMBER_BYTES);
      RangeScanResultVerifier nothing = RangeScanResultVerifier.ordered();
      engine.scan(prefix, KeyValueGenerator.prefixEnd(prefix), nothing);
      nothing.expect("an emptied directory", 0, 0);
    }
    return (System.nanoTime() - startNanos) / 1e6;
  }
}
