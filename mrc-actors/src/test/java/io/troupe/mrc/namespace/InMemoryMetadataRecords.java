package io.troupe.mrc.namespace;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.pekko.RecordChange;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** An in-memory stand-in for a store's committed records. */
public final class InMemoryMetadataRecords implements MetadataKeyValueReader {
  private final Map<MetadataTableId, NavigableMap<byte[], byte[]>> tables =
      new EnumMap<>(MetadataTableId.class);

  private volatile Optional<byte[]> unreadable = Optional.empty();

  /** Makes the next read of this inode's record fail as corrupt. */
  public void corrupt(PartitionId partition, long inode) {
    unreadable = Optional.of(new NamespaceKeys(partition.volume()).inode(inode));
  }

  /** Makes the next get of a size mark fail as corrupt. The mark must exist. */
  public void corruptSizeMark(long inode) {
    unreadable =
        table(MetadataTableId.HOLDER).keySet().stream()
            .filter(key -> ByteBuffer.wrap(key).getLong(key.length - Long.BYTES) == inode)
            .reduce((_, later) -> later);
  }

  /** Whether no read has hit the injected corruption yet. */
  public boolean isCorruptionPending() {
    return unreadable.isPresent();
  }

  private void read(byte[] key) {
    if (unreadable.isPresent() && Arrays.equals(unreadable.get(), key)) {
      unreadable = Optional.empty();
      throw new StoreException(StoreException.Kind.CORRUPT, "000001.table: a block is damaged");
    }
  }

  public NavigableMap<byte[], byte[]> table(MetadataTableId table) {
    return tables.computeIfAbsent(table, t -> new TreeMap<>(Arrays::compareUnsigned));
  }

  /** A value of {@link MetadataTableId#OUTCOME}. */
  public static ReplyCacheEntry outcome(byte[] value) {
    return ReplyCacheEntry.decode(value);
  }

  public void commit(UncommittedRecordOverlay overlay) {
    overlay.forEach(
        (table, key, value) -> {
          if (value.isPresent()) {
            table(table).put(key, value.get());
          } else {
            table(table).remove(key);
          }
        });
  }

  /** Applies the changes of an event. */
  public void commit(List<RecordChange> changes) {
    for (RecordChange change : changes) {
      MetadataTableId table =
          Arrays.stream(MetadataTableId.values())
              .filter(t -> t.index().equals(change.index()))
              .findAny()
              .orElseThrow();
      if (change.value().isPresent()) {
        table(table).put(change.key(), change.value().get());
      } else {
        table(table).remove(change.key());
      }
    }
  }

  @Override
  public Optional<byte[]> get(MetadataTableId table, byte[] key) {
    read(key);
    return Optional.ofNullable(table(table).get(key));
  }

  @Override
  public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
    for (Map.Entry<byte[], byte[]> e : table(table).subMap(from, to).entrySet()) {
      if (table != MetadataTableId.HOLDER) { // the simulator's own checks scan that table
        read(e.getKey());
      }
      if (!visitor.visit(e.getKey(), e.getValue())) {
        return;
      }
    }
  }
}
