package io.troupe.mrc.read;

import io.troupe.lsm.Store;
import io.troupe.lsm.disk.NotCachedException;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.RecordCacheMiss;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Implements {@link MetadataKeyValueReader#failingOnMiss} for the LSM store.
 *
 * @param records the live records, or a snapshot of them
 * @param live loads what is missing, because a snapshot is closed by then
 */
record CachedMetadataReader(
    Store store, MetadataKeyValueReader records, MetadataKeyValueReader live, BooleanSupplier isOn)
    implements MetadataKeyValueReader {
  @Override
  public Optional<byte[]> get(MetadataTableId table, byte[] key) {
    boolean before = store.setCacheOnly(isOn.getAsBoolean());
    try {
      return records.get(table, key);
    } catch (NotCachedException e) {
      throw new RecordCacheMiss(() -> live.get(table, key));
    } finally {
      store.setCacheOnly(before);
    }
  }

  @Override
  public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
    long[] visited = {0};
    boolean before = store.setCacheOnly(isOn.getAsBoolean());
    try {
      records.scan(
          table,
          from,
          to,
          (key, value) -> {
            visited[0]++;
            return visitor.visit(key, value);
          });
    } catch (NotCachedException e) {
      // Each load doubles the part in memory, so a long scan is repeated only a few times.
      long[] left = {2 * visited[0]};
      throw new RecordCacheMiss(() -> live.scan(table, from, to, (key, value) -> left[0]-- > 0));
    } finally {
      store.setCacheOnly(before);
    }
  }

  @Override
  public View view() {
    View snapshot = records.view();
    return new View(
        new CachedMetadataReader(store, snapshot.records(), live, isOn), snapshot.end());
  }
}
