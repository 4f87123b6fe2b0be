package io.troupe.lsm.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.entry.PointLookupResult;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Test;

class SkipListTest {
  private static final byte[] EXISTING = {1};

  private record Version(byte[] key, long sequence) {}

  private record TypedValue(byte kind, byte[] value) {}

  @Property(tries = 300)
  void ordersVersionsAsASortedMapDoes(@ForAll long seed) throws IOException {
    var random = new Random(seed);
    var memtable = new Memtable(0, SlabPoolFixtures.create(random.nextInt(1 << 16)));
    NavigableMap<Version, TypedValue> map =
        new TreeMap<>(
            (a, b) -> InternalKeyOrder.compare(a.key(), a.sequence(), b.key(), b.sequence()));
    int shape = random.nextInt(3);
    int run = 0;
    for (int i = 0; i < 500; i++) {
      // Runs of ascending keys, as those of a journal, with jumps.
      run = random.nextInt(8) == 0 ? random.nextInt(1000) : run + 1;
      byte[] value = new byte[random.nextInt(50) == 0 ? 3_000 : random.nextInt(40)];
      random.nextBytes(value);
      byte kind = random.nextInt(4) == 0 ? LsmEntryType.DELETE : LsmEntryType.PUT;
      put(memtable, key(run, shape), 1 + i / 7, kind, value);
      map.put(new Version(key(run, shape), 1 + i / 7), new TypedValue(kind, value));
    }

    SkipList list = memtable.list(0);
    assertThat(list).isNotNull();
    if (list == null) {
      return;
    }
    assertThat(list.size()).isEqualTo(map.size());
    compare(list.ascending(new byte[0]), map);
    compare(list.descending(), map.descendingMap());
    byte[] bound = key(random.nextInt(1000), shape);
    compare(list.ascending(bound), map.tailMap(new Version(bound, Long.MAX_VALUE), true));
    compare(
        list.descending(bound),
        map.headMap(new Version(bound, Long.MAX_VALUE), false).descendingMap());
    var found = new PointLookupResult();
    for (int i = 0; i < 200; i++) {
      byte[] key = key(random.nextInt(1000), shape);
      long sequence = random.nextInt(80);
      var expected = map.ceilingEntry(new Version(key, sequence));
      if (expected != null && Arrays.equals(expected.getKey().key(), key)) {
        assertThat(list.find(key, sequence, found)).isTrue();
        assertThat(found.sequence()).isEqualTo(expected.getKey().sequence());
        assertThat(found.kind()).isEqualTo(expected.getValue().kind());
        assertThat(found.copyValue()).isEqualTo(expected.getValue().value());
      } else {
        assertThat(list.find(key, sequence, found)).isFalse();
      }
    }
  }

  @Test
  void lookupFindsKeyWhileKeysAreInsertedDirectlyBeforeIt() {
    var found = new PointLookupResult();
    readWhileWriting(
        i -> ByteBuffer.allocate(5).put((byte) 0).putInt(i).array(),
        list -> assertThat(list.find(EXISTING, 1, found)).isTrue());
  }

  @Test
  void lookupIgnoresNewerVersionsThatAreInsertedConcurrently() {
    var found = new PointLookupResult();
    readWhileWriting(
        i -> EXISTING,
        list -> {
          // Each version is inserted directly before the previous one, so search for the newest.
          assertThat(list.find(EXISTING, Long.MAX_VALUE, found)).isTrue();
          long newest = found.sequence();
          assertThat(list.find(EXISTING, newest, found)).isTrue();
          assertThat(found.sequence()).isEqualTo(newest);
        });
  }

  @Test
  void cursorStartsAtItsBoundWhileKeysAreInsertedDirectlyBeforeIt() {
    readWhileWriting(
        i -> ByteBuffer.allocate(5).put((byte) 0).putInt(i).array(),
        list -> {
          EntryCursor cursor = list.ascending(EXISTING);
          assertThat(cursor.next()).isTrue();
          assertThat(cursor.copyKey()).isEqualTo(EXISTING);
        });
  }

  /**
   * Repeats a read of a list that holds {@link #EXISTING} at sequence number 1, while another
   * thread inserts keys with ascending sequence numbers.
   */
  private static void readWhileWriting(IntFunction<byte[]> keys, ThrowingConsumer<SkipList> read) {
    var memtable = new Memtable(0, SlabPoolFixtures.create(0));
    memtable.retain();
    put(memtable, EXISTING, 1, LsmEntryType.PUT, new byte[0]);
    SkipList list = Objects.requireNonNull(memtable.list(0));
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 2; i < 300_000; i++) {
                put(memtable, keys.apply(i), i, LsmEntryType.PUT, new byte[0]);
              }
            });
    try {
      do {
        read.accept(list);
      } while (!writer.isDone());
    } finally {
      writer.join();
      memtable.release();
    }
  }

  @Test
  void recyclesSlabsAfterLastRelease() {
    var pool = SlabPoolFixtures.create(1 << 20);
    var memtable = new Memtable(0, pool);
    assertThat(memtable.bytes()).isZero();
    for (int i = 0; i < 1_000; i++) {
      put(memtable, key(i, 0), i, LsmEntryType.PUT, new byte[300]);
    }
    put(memtable, key(1, 0), 1_000, LsmEntryType.PUT, new byte[1 << 20]);
    assertThat(memtable.bytes()).isBetween(332_000L + (1 << 20), 332_000L + (1 << 20) + (2 << 16));
    memtable.retain();
    memtable.retain();

    memtable.release();
    assertThat(pool.spareCount()).isZero();
    memtable.release();
    assertThat(pool.spareCount()).isEqualTo(6);

    var next = new Memtable(0, pool);
    put(next, key(1, 0), 1, LsmEntryType.PUT, new byte[300]);
    assertThat(pool.spareCount()).isEqualTo(4);
  }

  private static void put(Memtable memtable, byte[] key, long sequence, byte kind, byte[] value) {
    byte[] bytes = new byte[5 + WriteBatchCodec.OVERHEAD_BYTES + key.length + value.length];
    WriteBatchCodec.write(bytes, 5, 0, kind, key, value);
    var operations = new WriteBatchCodec().over(bytes, 5, 1);
    assertThat(operations.next()).isTrue();
    memtable.put(operations, sequence);
  }

  private static void compare(EntryCursor cursor, NavigableMap<Version, TypedValue> map)
      throws IOException {
    for (var entry : map.entrySet()) {
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.copyKey()).isEqualTo(entry.getKey().key());
      assertThat(cursor.sequence()).isEqualTo(entry.getKey().sequence());
      assertThat(cursor.kind()).isEqualTo(entry.getValue().kind());
      assertThat(cursor.copyValue()).isEqualTo(entry.getValue().value());
    }
    assertThat(cursor.next()).isFalse();
  }

  /**
   * Returns a key of a given shape: short, often a prefix of others, or with a common prefix of
   * over eight bytes.
   */
  private static byte[] key(int number, int shape) {
    byte[] bytes = {(byte) (number >>> 8), (byte) number};
    if (shape == 0) {
      return bytes;
    }
    byte[] key = new byte[shape == 1 ? 1 + number % 12 : 14 + number % 5];
    System.arraycopy(bytes, 0, key, Math.max(0, key.length - 4), Math.min(2, key.length));
    return key;
  }
}
