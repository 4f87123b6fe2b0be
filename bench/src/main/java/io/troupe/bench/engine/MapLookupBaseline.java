package io.troupe.bench.engine;

import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;

/** The baseline for reads: an ordered in-memory map. */
record MapLookupBaseline(ConcurrentSkipListMap<byte[], byte[]> map) implements LookupBenchStore {
  static MapLookupBaseline load(int records) {
    ConcurrentSkipListMap<byte[], byte[]> map =
        new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    for (int i = 0; i < records; i++) {
      map.put(BenchRecordGenerator.key(i), BenchRecordGenerator.value(i));
    }
    return new MapLookupBaseline(map);
  }

  @Override
  public Optional<byte[]> get(byte[] key) {
    return Optional.ofNullable(map.get(key));
  }

  @Override
  public void scan(BiConsumer<byte[], byte[]> each) {
    map.forEach(each);
  }
}
