package io.troupe.bench.engines;

/**
 * The numbered records that are loaded once and read by several workloads. About a third are in
 * directories of 100,000 entries (at most a quarter of all records), a third in directories of
 * 1,000, and the rest in directories of 10. A key consists of the directory number, the record
 * number and a name of varying length.
 */
final class BenchDataSet {
  private static final int BIG = 100_000;
  private static final int MIDDLE = 1_000;
  private static final int SMALL = 10;
  private static final int MAX_NAME_BYTES = 30;
  private static final long ABSENT = 1L << 50;
  private static final long STRIDE = 1_000_003;

  /** Directories of one size. */
  record DirectoryGroup(long firstRecord, long firstDirectory, int size, int count) {
    long endRecord() {
      return firstRecord + (long) size * count;
    }

    long directoryOf(long record) {
      return firstDirectory + (record - firstRecord) / size;
    }
  }

  final long records;
  final DirectoryGroup big;
  final DirectoryGroup middle;
  final DirectoryGroup small;
  private final long stride;

  BenchDataSet(long records) {
    this.records = records;
    int size = (int) Math.min(BIG, records / 4);
    this.big = new DirectoryGroup(0, 0, size, (int) Math.max(1, records * 3 / 10 / size));
    this.middle =
        new DirectoryGroup(
            big.endRecord(), big.count(), MIDDLE, (int) Math.max(1, records * 3 / 10 / MIDDLE));
    this.small =
        new DirectoryGroup(
            middle.endRecord(),
            big.count() + middle.count(),
            SMALL,
            (int) ((records - middle.endRecord()) / SMALL));
    if (small.count() < 1) {
      throw new IllegalArgumentException("--records must be at least 5000");
    }
    long coprime = STRIDE;
    while (greatestDivisor(coprime, records) != 1) {
      coprime++;
    }
    this.stride = coprime;
  }

  /** Permutes the numbers below {@link #records}. */
  long shuffled(long number) {
    return Math.floorMod(number * stride + records / 3, records);
  }

  private static long greatestDivisor(long a, long b) {
    return b == 0 ? a : greatestDivisor(b, a % b);
  }

  private long directoryOf(long record) {
    if (record < big.endRecord()) {
      return big.directoryOf(record);
    }
    return record < middle.endRecord() ? middle.directoryOf(record) : small.directoryOf(record);
  }

  /** Returns a record's key. Numbers from {@link #records} on are for records added later. */
  byte[] key(long record) {
    return key(directoryOf(record), record);
  }

  /** Returns a missing key that sorts between existing ones. */
  byte[] absentKey(long record) {
    return key(directoryOf(record), record + ABSENT);
  }

  private static byte[] key(long directory, long record) {
    long random = KeyValueGenerator.mix(record);
    int name = (int) ((random >>> 40) % (MAX_NAME_BYTES + 1));
    byte[] key = new byte[2 * KeyValueGenerator.NUMBER_BYTES + name];
    KeyValueGenerator.putNumber(key, 0, KeyValueGenerator.mix(directory));
    KeyValueGenerator.putNumber(key, KeyValueGenerator.NUMBER_BYTES, random);
    for (int i = 2 * KeyValueGenerator.NUMBER_BYTES; i < key.length; i++) {
      key[i] = (byte) ('a' + i % 26);
    }
    return key;
  }

  static byte[] prefix(long directory) {
    byte[] prefix = new byte[KeyValueGenerator.NUMBER_BYTES];
    KeyValueGenerator.putNumber(prefix, 0, KeyValueGenerator.mix(directory));
    return prefix;
  }

  long sumOf(DirectoryGroup all, int directoryIndex) {
    long sum = 0;
    long first = all.firstRecord() + (long) directoryIndex * all.size();
    for (long i = first; i < first + all.size(); i++) {
      sum += KeyValueGenerator.sumOf(i);
    }
    return sum;
  }
}
