package io.troupe.mrc.read;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Reader;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.MetadataTableId;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;

/**
 * A partition's committed records in the node's store. Transaction locks are also cached in memory:
 * every change and listing reads them, and they are so short-lived that scans of the store would
 * walk over many tombstones.
 */
public final class LsmMetadataReader implements MetadataKeyValueReader {
  private final Reader reader;
  private final Map<MetadataTableId, Index> indices;
  private final PartitionId partition;

  /** A few thousand entries at most; empty if locks are read from the store. */
  private final Optional<NavigableMap<byte[], byte[]>> lockCache;

  /** Creates a live view of the store. */
  public LsmMetadataReader(Store store, PartitionId partition) {
    this(
        store,
        indicesOf(store),
        partition,
        Optional.of(new ConcurrentSkipListMap<>(Arrays::compareUnsigned)));
    reloadLocks();
  }

  /** Creates a live view for a few reads, which saves loading the locks. */
  public static LsmMetadataReader withoutLockCache(Store store, PartitionId partition) {
    return new LsmMetadataReader(store, indicesOf(store), partition, Optional.empty());
  }

  private static Map<MetadataTableId, Index> indicesOf(Store store) {
    Map<MetadataTableId, Index> indices = new EnumMap<>(MetadataTableId.class);
    for (MetadataTableId t : MetadataTableId.values()) {
      indices.put(t, store.index(t.index()));
    }
    return indices;
  }

  private LsmMetadataReader(
      Reader reader,
      Map<MetadataTableId, Index> indices,
      PartitionId partition,
      Optional<NavigableMap<byte[], byte[]>> lockCache) {
    this.reader = reader;
    this.indices = indices;
    this.partition = partition;
    this.lockCache = lockCache;
  }

  /** Returns the records in a snapshot of the same store. */
  LsmMetadataReader at(Snapshot snapshot) {
    return new LsmMetadataReader(snapshot, indices, partition, Optional.empty());
  }

  /**
   * The snapshot may use the lock cache, since a prepare has no effect until it is acknowledged.
   */
  @Override
  public View view() {
    if (!(reader instanceof Store store)) {
      return new View(this, () -> {});
    }
    Snapshot snapshot = store.snapshot();
    return new View(
        new LsmMetadataReader(snapshot, indices, partition, lockCache), snapshot::close);
  }

  /**
   * Rebuilds the lock cache when it is unknown which batches were written. Concurrent readers keep
   * seeing the locks that remain.
   */
  public void reloadLocks() {
    NavigableMap<byte[], byte[]> found = new TreeMap<>(Arrays::compareUnsigned);
    try (Cursor c =
        reader.cursor(
            index(MetadataTableId.HOLD), KeyRange.prefix(MetadataTableId.prefixOf(partition)))) {
      while (c.next()) {
        found.put(c.key(), c.value());
      }
    }
    NavigableMap<byte[], byte[]> known = lockCache.orElseThrow();
    known.putAll(found);
    known.keySet().removeIf(key -> !found.containsKey(key));
  }

  /** Applies committed changes to the lock cache. */
  public void committed(List<RecordChange> changes) {
    NavigableMap<byte[], byte[]> known = lockCache.orElseThrow();
    for (RecordChange change : changes) {
      if (change.index().equals(MetadataTableId.HOLD.index())) {
        change
            .value()
            .ifPresentOrElse(v -> known.put(change.key(), v), () -> known.remove(change.key()));
      }
    }
  }

  @Override
  public MetadataKeyValueReader failingOnMiss(BooleanSupplier isOn) {
    return reader instanceof Store store ? new CachedMetadataReader(store, this, this, isOn) : this;
  }

  private Index index(MetadataTableId table) {
    return Objects.requireNonNull(indices.get(table));
  }

  @Override
  public Optional<byte[]> get(MetadataTableId table, byte[] key) {
    return table == MetadataTableId.HOLD && lockCache.isPresent()
        ? Optional.ofNullable(lockCache.get().get(key))
        : reader.get(index(table), key);
  }

  @Override
  public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
    if (table == MetadataTableId.HOLD && lockCache.isPresent()) {
      for (Map.Entry<byte[], byte[]> e : lockCache.get().subMap(from, to).entrySet()) {
        if (!visitor.visit(e.getKey(), e.getValue())) {
          return;
        }
      }
      return;
    }
    try (Cursor c = reader.cursor(index(table), KeyRange.between(from, to))) {
      boolean more = true;
      while (more && c.next()) {
        more = visitor.visit(c.key(), c.value());
      }
    }
  }
}
