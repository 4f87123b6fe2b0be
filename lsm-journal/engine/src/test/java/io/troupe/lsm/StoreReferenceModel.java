package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/** The expected contents of a store: a sorted map per index, and the history of batches. */
final class StoreReferenceModel {

  static final List<String> NAMES = List.of("a", "b", "c");

  /** The index whose single key holds the number of applied batches. */
  private static final String COUNT = "count";

  private static final byte[] COUNT_KEY = {1};

  private static final List<byte[]> DIGITS =
      List.of(new byte[] {0}, new byte[] {'a'}, new byte[] {-1, 'b', 'c', 'd', 'e', 'f', 'g'});

  private enum OperationType {
    PUT,
    DELETE,
    /** The value is the exclusive end key. */
    DELETE_RANGE,
    /** The value is the increment. */
    ADD
  }

  private record Change(OperationType type, String index, byte[] key, byte[] value) {}

  private final List<List<Change>> batches = new ArrayList<>();

  /** The contents after the first {@code count} batches. */
  List<NavigableMap<byte[], byte[]>> after(int count) {
    List<NavigableMap<byte[], byte[]>> maps = new ArrayList<>();
    NAMES.forEach(name -> maps.add(new TreeMap<>(Arrays::compareUnsigned)));
    for (List<Change> batch : batches.subList(0, count)) {
      for (Change change : batch) {
        NavigableMap<byte[], byte[]> map = maps.get(NAMES.indexOf(change.index()));
        switch (change.type()) {
          case PUT -> map.put(change.key(), change.value());
          case DELETE -> map.remove(change.key());
          case DELETE_RANGE -> map.subMap(change.key(), change.value()).clear();
          case ADD -> map.merge(change.key(), change.value(), StoreReferenceModel::sum);
        }
      }
    }
    return maps;
  }

  int size() {
    return batches.size();
  }

  /** Keeps only the first {@code count} batches. */
  void truncate(int count) {
    batches.subList(count, batches.size()).clear();
  }

  /** Generates and records a random batch. */
  WriteBatch next(Random random, LsmEngine engine, int keys, int maxValue) {
    List<Change> changes = new ArrayList<>();
    var batch = new WriteBatch();
    for (int left = 1 + random.nextInt(4); left > 0; left--) {
      changes.add(change(random, keys, maxValue));
    }
    for (Change change : changes) {
      Index index = engine.index(change.index());
      switch (change.type()) {
        case PUT -> batch.put(index, change.key(), change.value());
        case DELETE -> batch.delete(index, change.key());
        case DELETE_RANGE -> batch.deleteRange(index, change.key(), change.value());
        case ADD -> batch.add(index, change.key(), ByteBuffer.wrap(change.value()).getLong());
      }
    }
    batches.add(changes);
    batch.put(
        engine.index(COUNT),
        COUNT_KEY,
        Integer.toString(batches.size()).getBytes(java.nio.charset.StandardCharsets.UTF_8));
    return batch;
  }

  private static Change change(Random random, int keys, int maxValue) {
    String name = NAMES.get(random.nextInt(NAMES.size()));
    boolean counters = name.equals(NAMES.getLast());
    byte[] key = key(random.nextInt(keys));
    int what = random.nextInt(24);
    if (what < 2) {
      byte[] other = key(random.nextInt(keys));
      int order = Arrays.compareUnsigned(key, other);
      if (order != 0) {
        return new Change(
            OperationType.DELETE_RANGE, name, order < 0 ? key : other, order < 0 ? other : key);
      }
    }
    if (what < 8) {
      return new Change(OperationType.DELETE, name, key, new byte[0]);
    }
    if (counters) {
      byte[] number = ByteBuffer.allocate(8).putLong(random.nextInt(1000) - 500).array();
      return new Change(what < 20 ? OperationType.ADD : OperationType.PUT, name, key, number);
    }
    byte[] value = new byte[random.nextInt(maxValue)];
    random.nextBytes(value);
    return new Change(OperationType.PUT, name, key, value);
  }

  private static byte[] sum(byte[] a, byte[] b) {
    return ByteBuffer.allocate(8)
        .putLong(ByteBuffer.wrap(a).getLong() + ByteBuffer.wrap(b).getLong())
        .array();
  }

  /** Returns the batch count stored in the engine. */
  static int count(LsmEngine engine) {
    return engine
        .get(engine.index(COUNT), COUNT_KEY, -1)
        .map(value -> Integer.parseInt(new String(value, java.nio.charset.StandardCharsets.UTF_8)))
        .orElse(0);
  }

  /**
   * Returns a key of 1 to about 30 bytes. The number is written in bijective base 3, so dropping a
   * key's last digit yields the key of a smaller number.
   */
  static byte[] key(int number) {
    byte[] key = new byte[0];
    for (int left = number + 1; left > 0; left = (left - 1) / DIGITS.size()) {
      byte[] digit = DIGITS.get((left - 1) % DIGITS.size());
      byte[] longer = Arrays.copyOf(digit, digit.length + key.length);
      System.arraycopy(key, 0, longer, digit.length, key.length);
      key = longer;
    }
    return key;
  }

  /**
   * Compares scans and point reads with the maps, at a pinned sequence number or the latest (-1).
   */
  static void check(
      LsmEngine engine,
      List<NavigableMap<byte[], byte[]>> maps,
      long pinned,
      Random random,
      int keys) {
    for (int i = 0; i < NAMES.size(); i++) {
      Index index = engine.index(NAMES.get(i));
      NavigableMap<byte[], byte[]> map = maps.get(i);
      compare(engine.cursor(index, KeyRange.all(), pinned, false), map);
      compare(engine.cursor(index, KeyRange.all(), pinned, true), map.descendingMap());
      byte[] a = key(random.nextInt(keys));
      byte[] b = key(random.nextInt(keys));
      byte[] low = Arrays.compareUnsigned(a, b) < 0 ? a : b;
      byte[] high = Arrays.compareUnsigned(a, b) < 0 ? b : a;
      NavigableMap<byte[], byte[]> part = map.subMap(low, true, high, false);
      compare(engine.cursor(index, KeyRange.between(low, high), pinned, false), part);
      compare(
          engine.cursor(index, KeyRange.between(low, high), pinned, true), part.descendingMap());
      for (int n = 0; n < keys; n += 1 + random.nextInt(3)) {
        byte[] found = engine.get(index, key(n), pinned).orElse(null);
        if (!Arrays.equals(
            found, map.get(key(n)))) { // asserting every key would dominate the run time
          assertThat(found).as("key %s", n).isEqualTo(map.get(key(n)));
        }
      }
    }
  }

  private static void compare(Cursor cursor, NavigableMap<byte[], byte[]> map) {
    try (cursor) {
      map.forEach(
          (key, value) -> {
            if (!cursor.next() || !Arrays.equals(cursor.key(), key)) {
              throw new AssertionError("the cursor steps over " + Arrays.toString(key));
            }
            if (!Arrays.equals(cursor.value(), value)) {
              assertThat(cursor.value()).as("key %s", key).isEqualTo(value);
            }
          });
      assertThat(cursor.next()).isFalse();
    }
  }
}
