package io.troupe.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.entry.CounterValueCodec;
import io.troupe.lsm.entry.InternalKeyOrder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the cost and error cases of range deletes and counters, which the model test cannot show.
 */
class RangeDeleteTest {

  private final SimLsmDisk disk = new SimLsmDisk(1, 1L << 30);
  @AutoClose private LsmEngine engine;
  private Index index;

  @BeforeEach
  void open() throws IOException {
    engine = SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY);
    index = engine.index("a");
  }

  @Test
  void dropsTablesThatAreCoveredWithoutReadingThem() throws IOException {
    fill();
    long read = engine.stats(0).compactionReadBytes();
    long tables = engine.stats(0).tableBytes();

    write(new WriteBatch().deleteRange(index, key(0), key(5_000)));
    engine.rotate();
    SingleThreadedEngineDriver.runBackgroundWork(engine);

    assertThat(tables).isGreaterThan(60_000);
    assertThat(engine.stats(0).tableBytes()).isLessThan(2_000);
    assertThat(engine.stats(0).compactionReadBytes() - read).isLessThan(tables / 10);
    assertThat(keys(false)).isEmpty();
  }

  @Test
  void seeksPastDeletedRangeInBothDirections() throws IOException {
    fill();
    write(new WriteBatch().deleteRange(index, key(3), key(1_990)));
    write(new WriteBatch().put(index, key(1_000), new byte[1]));
    write(new WriteBatch().deleteRange(index, key(1), key(4)).put(index, key(2), new byte[1]));
    List<String> expected = new ArrayList<>(List.of(name(0), name(2), name(1_000)));
    for (int i = 1_990; i < 2_000; i++) {
      expected.add(name(i));
    }
    int tables = engine.stats(0).tables();
    long before = blocks();

    assertThat(keys(false)).isEqualTo(expected);
    assertThat(keys(true)).isEqualTo(expected.reversed());

    assertThat(tables).isGreaterThan(40);
    assertThat(blocks() - before).isLessThan(tables);
  }

  @Test
  void appliesBatchOperationsInOrder() throws IOException {
    write(new WriteBatch().put(index, key(1), new byte[1]).deleteRange(index, key(0), key(9)));
    assertThat(engine.get(index, key(1), -1)).isEmpty();

    write(
        new WriteBatch()
            .add(index, key(1), 5)
            .deleteRange(index, key(0), key(9))
            .add(index, key(1), 3)
            .add(index, key(1), 4)
            .delete(index, key(2))
            .add(index, key(2), 9)
            .put(index, key(3), CounterValueCodec.value(20))
            .add(index, key(3), -1));
    assertThat(engine.get(index, key(1), -1)).hasValue(CounterValueCodec.value(7));
    assertThat(engine.get(index, key(2), -1)).hasValue(CounterValueCodec.value(9));
    assertThat(engine.get(index, key(3), -1)).hasValue(CounterValueCodec.value(19));
  }

  @Test
  void incrementOfNonCounterFailsOnlyPointReads() throws IOException {
    write(new WriteBatch().put(index, key(1), new byte[7]));
    write(new WriteBatch().add(index, key(1), 1));

    for (int round = 0; round < 2; round++) {
      assertThatThrownBy(() -> engine.get(index, key(1), -1))
          .satisfies(RangeDeleteTest::isNoCounter);
      for (boolean descending : new boolean[] {false, true}) {
        try (Cursor cursor = engine.cursor(index, KeyRange.all(), -1, descending)) {
          assertThat(cursor.next()).isTrue();
          assertThat(cursor.value()).as("as it was put").isEqualTo(new byte[7]);
          assertThat(cursor.next()).isFalse();
        }
      }
      engine.rotate();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
    }
    write(new WriteBatch().delete(index, key(1)).add(index, key(1), 2));
    assertThat(engine.get(index, key(1), -1)).hasValue(CounterValueCodec.value(2));
    assertThatThrownBy(() -> new WriteBatch().put(index, key(1), new byte[7]).add(index, key(1), 1))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void removesAPrefixAndAllOfAnIndex() throws IOException {
    byte[] last = new byte[WriteBatch.MAX_KEY_BYTES];
    java.util.Arrays.fill(last, (byte) 0xff);
    byte[] inner = {1, 2};
    write(
        new WriteBatch()
            .put(index, new byte[] {0}, key(1))
            .put(index, new byte[] {1}, key(1))
            .put(index, inner, key(1))
            .put(index, new byte[] {2}, key(1))
            .put(index, last, key(1)));

    write(new WriteBatch().deleteRange(index, KeyRange.prefix(new byte[] {1})));
    assertThat(engine.get(index, inner, -1)).isEmpty();
    assertThat(keys(false)).hasSize(3);
    write(new WriteBatch().deleteRange(index, KeyRange.between(inner, inner)));
    assertThat(keys(false)).hasSize(3);
    write(new WriteBatch().deleteRange(index, KeyRange.all()));
    assertThat(keys(false)).isEmpty();
  }

  /** As with cursors, a bound may be a maximum-length key plus a zero byte. */
  @Test
  void acceptsOverlongBounds() throws IOException {
    byte[] last = new byte[WriteBatch.MAX_KEY_BYTES];
    java.util.Arrays.fill(last, (byte) 0xff);
    byte[] long1 = java.util.Arrays.copyOf(new byte[] {1}, WriteBatch.MAX_KEY_BYTES);
    write(new WriteBatch().put(index, long1, key(1)).put(index, last, key(1)));

    write(
        new WriteBatch()
            .deleteRange(index, KeyRange.from(InternalKeyOrder.successor(last, last.length)))
            .deleteRange(
                index,
                KeyRange.between(
                    InternalKeyOrder.successor(long1, long1.length), new byte[] {(byte) 0xff})));
    assertThat(engine.get(index, last, -1)).isPresent();
    assertThat(engine.get(index, long1, -1)).isPresent();

    write(
        new WriteBatch()
            .deleteRange(
                index, KeyRange.between(long1, InternalKeyOrder.successor(long1, long1.length))));
    assertThat(engine.get(index, long1, -1)).isEmpty();
    assertThat(engine.get(index, last, -1)).isPresent();
  }

  @Test
  void refusesAnEmptyRange() {
    assertThatThrownBy(() -> new WriteBatch().deleteRange(index, key(1), key(1)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void preconditionSeesRangeDeletes() throws IOException {
    long first = write(new WriteBatch().put(index, key(1), new byte[1]));
    write(new WriteBatch().deleteRange(index, key(0), key(9)));

    assertThat(isRefused(first)).isTrue();
    engine.rotate();
    SingleThreadedEngineDriver.runBackgroundWork(engine);
    assertThat(isRefused(first)).isTrue();
    assertThat(isRefused(0)).isFalse();
  }

  private static void isNoCounter(Throwable e) {
    assertThat(e)
        .isInstanceOfSatisfying(
            StoreException.class,
            failed -> assertThat(failed.kind()).isEqualTo(StoreException.Kind.NO_COUNTER));
  }

  /** Writes 2,000 keys with incompressible values into 1 KiB tables. */
  private void fill() throws IOException {
    var random = new java.util.Random(7);
    for (int i = 0; i < 2_000; i++) {
      byte[] value = new byte[40];
      random.nextBytes(value);
      write(new WriteBatch().put(index, key(i), value));
    }
    engine.rotate();
    SingleThreadedEngineDriver.runBackgroundWork(engine);
  }

  private long blocks() {
    return engine.stats(0).cacheMisses() + engine.stats(0).cacheHits();
  }

  private long write(WriteBatch batch) throws IOException {
    return SingleThreadedEngineDriver.write(engine, List.of(batch), Durability.OS)
        .getFirst()
        .join();
  }

  private boolean isRefused(long expected) throws IOException {
    WriteBatch batch =
        new WriteBatch().expect(index, key(1), expected).put(index, key(1), new byte[2]);
    CompletableFuture<Long> done =
        SingleThreadedEngineDriver.write(engine, List.of(batch), Durability.OS).getFirst();
    return done.isCompletedExceptionally();
  }

  private List<String> keys(boolean descending) {
    List<String> keys = new ArrayList<>();
    try (Cursor cursor = engine.cursor(index, KeyRange.all(), -1, descending)) {
      while (cursor.next()) {
        keys.add(new String(cursor.key(), UTF_8));
      }
    }
    return keys;
  }

  private static String name(int number) {
    return String.format("key%06d", number);
  }

  private static byte[] key(int number) {
    return name(number).getBytes(UTF_8);
  }
}
