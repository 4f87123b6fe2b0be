package io.troupe.bench.engines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.bench.report.DataMismatchException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each engine behaves as a sorted map, also after it was opened again. */
final class BenchKeyValueStoreTest {
  private static final long RECORDS = 5_000;
  private static final int BATCH = 100;

  @TempDir Path dir;

  private EngineBenchConfig setup(BenchEngineKind kind, boolean sync) {
    Optional<Path> babudb = Optional.ofNullable(System.getProperty("babudb.jar")).map(Path::of);
    assumeTrue(
        kind != BenchEngineKind.BABUDB || babudb.isPresent(), "-Dbabudb.jar=JAR is not given");
    return new EngineBenchConfig(
        kind, dir.resolve(kind.label()), sync, 4 << 20, RECORDS, 0.02, babudb);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LOG")
  void isASortedMap(BenchEngineKind kind) throws Exception {
    BenchDataSet data = new BenchDataSet(RECORDS);
    TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);

    try (BenchKeyValueStore engine = setup(kind, false).open()) {
      for (long i = 0; i < RECORDS; i += BATCH) {
        engine.write(next(data, i, model));
      }
      compare(engine, data, model);
      engine.awaitIdle();
      compare(engine, data, model);
    }

    try (BenchKeyValueStore again = setup(kind, true).open()) {
      compare(again, data, model);
      again.write(next(data, 0, model));
      again.submit(next(data, BATCH, model)).toCompletableFuture().join();
      compare(again, data, model);
    }
  }

  /**
   * Builds a batch that puts records, and deletes a third of the previous batch and a missing key.
   */
  private static BenchWriteBatch next(
      BenchDataSet data, long first, NavigableMap<byte[], byte[]> model) {
    BenchWriteBatch batch = new BenchWriteBatch();
    for (long i = first; i < first + BATCH; i++) {
      long record = data.shuffled(i);
      batch.put(data.key(record), KeyValueGenerator.value(record));
      if (i >= BATCH && i % 3 == 0) {
        batch.delete(data.key(data.shuffled(i - BATCH)));
      }
    }
    batch.delete(data.absentKey(first));
    for (BenchWriteBatch.Operation o : batch.operations()) {
      byte[] value = o.value();
      if (value == null) {
        model.remove(o.key());
      } else {
        model.put(o.key(), value);
      }
    }
    return batch;
  }

  private static void compare(
      BenchKeyValueStore engine, BenchDataSet data, NavigableMap<byte[], byte[]> model)
      throws Exception {
    for (long i = 0; i < RECORDS; i++) {
      assertThat(engine.get(data.key(i))).isEqualTo(model.get(data.key(i)));
    }
    assertThat(engine.get(data.absentKey(7))).isNull();
    compareRange(engine, new byte[] {0}, KeyValueGenerator.prefixEnd(new byte[0]), model);
    for (BenchDataSet.DirectoryGroup all : List.of(data.small, data.middle, data.big)) {
      byte[] prefix = BenchDataSet.prefix(all.firstDirectory());
      compareRange(engine, prefix, KeyValueGenerator.prefixEnd(prefix), model);
    }
    byte[] nothing = BenchDataSet.prefix(1L << 40);
    compareRange(engine, nothing, KeyValueGenerator.prefixEnd(nothing), model);
  }

  private static void compareRange(
      BenchKeyValueStore engine, byte[] from, byte[] to, NavigableMap<byte[], byte[]> model)
      throws Exception {
    List<byte @Nullable []> found = new ArrayList<>();
    engine.scan(
        from,
        to,
        (key, value) -> {
          found.add(key);
          found.add(value);
        });
    List<byte[]> expected = new ArrayList<>();
    model
        .subMap(from, to)
        .forEach(
            (key, value) -> {
              expected.add(key);
              expected.add(value);
            });
    assertThat(found).usingElementComparator(Arrays::compareUnsigned).isEqualTo(expected);
  }

  @ParameterizedTest
  @EnumSource
  void keepsConcurrentWrites(BenchEngineKind kind) throws Exception {
    JournalEventGenerator journal = new JournalEventGenerator();
    int threads = 4;

    try (BenchKeyValueStore engine = setup(kind, true).open()) {
      double unused =
          TimedParallelRunner.run(
              threads,
              0,
              (thread, deadline) -> {
                for (long n = 0; n < 200; n += 10) {
                  engine.write(journal.batch(thread, n, 10));
                }
                return 200;
              });

      RangeScanResultVerifier scanVerifier =
          kind == BenchEngineKind.LOG
              ? RangeScanResultVerifier.unordered()
              : RangeScanResultVerifier.ordered();
      engine.scan(new byte[] {0}, KeyValueGenerator.prefixEnd(new byte[0]), scanVerifier);
      long sum = 0;
      for (long entity = 0; entity < threads; entity++) {
        for (long n = 0; n < 200; n++) {
          sum += JournalEventGenerator.sumOf(entity, n);
        }
      }
      scanVerifier.expect("all", threads * 200L, sum);
    }
  }

  @Test
  void verifierDetectsErrors() {
    RangeScanResultVerifier scanVerifier = RangeScanResultVerifier.ordered();
    scanVerifier.accept(new byte[] {2}, KeyValueGenerator.value(1));

    assertThatThrownBy(() -> scanVerifier.accept(new byte[] {2}, KeyValueGenerator.value(2)))
        .isInstanceOf(DataMismatchException.class);
    assertThatThrownBy(() -> scanVerifier.expectCount("all", 2))
        .isInstanceOf(DataMismatchException.class);
    assertThatThrownBy(() -> scanVerifier.expect("all", 1, 5))
        .isInstanceOf(DataMismatchException.class);
  }

  @Test
  void shuffleIsPermutation() {
    BenchDataSet data = new BenchDataSet(RECORDS);
    boolean[] seen = new boolean[(int) RECORDS];
    for (long i = 0; i < RECORDS; i++) {
      seen[(int) data.shuffled(i)] = true;
    }

    assertThat(seen).doesNotContain(false);
  }
}
