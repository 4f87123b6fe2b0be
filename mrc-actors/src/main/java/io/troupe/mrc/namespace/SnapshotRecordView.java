package io.troupe.mrc.namespace;

import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.SnapshotSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A partition's records as a snapshot has them, except that files have their current data
 * locations. The underlying records must not change meanwhile.
 */
final class SnapshotRecordView implements MetadataKeyValueReader {
  /** The changed records that a scan holds in memory. */
  private static final int KEYS_PER_CHUNK = 128;

  private final MetadataKeyValueReader live;
  private final RecordVersions versions;
  private final PartitionMetadataReader current;
  private final int snapshot;
  private final int last;

  SnapshotRecordView(
      PartitionId partition, MetadataKeyValueReader live, int snapshot, SnapshotSet set) {
    this.live = live;
    this.versions = new RecordVersions(partition, live);
    this.current = new PartitionMetadataReader(partition, live);
    this.snapshot = snapshot;
    this.last = set.last();
  }

  @Override
  public Optional<byte[]> get(MetadataTableId table, byte[] key) {
    if (!RecordVersions.TABLES.contains(table)) {
      return table == MetadataTableId.HOLD ? Optional.empty() : live.get(table, key);
    }
    List<Optional<byte[]>> found = new ArrayList<>(1);
    versions.scanRecord(table, key, snapshot, last, (id, value) -> !found.add(value));
    return found.isEmpty()
        ? live.get(table, key)
        : found.getFirst().map(value -> located(table, key, value));
  }

  private byte[] located(MetadataTableId table, byte[] key, byte[] value) {
    if (table != MetadataTableId.INODE) {
      return value;
    }
    long inode = NamespaceKeys.inodeIn(key);
    InodeRecord then = InodeCodec.decode(inode, value);
    return then.xlocs().isEmpty()
        ? value
        : current
            .inode(inode)
            .or(() -> current.retained(inode))
            .flatMap(InodeRecord::xlocs)
            .map(now -> InodeCodec.encode(then.locatedAt(now)))
            .orElse(value);
  }

  @Override
  public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
    if (!RecordVersions.TABLES.contains(table)) {
      if (table != MetadataTableId.HOLD) {
        live.scan(table, from, to, visitor);
      }
      return;
    }
    var unused = scan(table, from, to, Integer.MAX_VALUE, visitor);
  }

  /**
   * Scans a versioned table, but passes only so many chunks of changed records, which may all be
   * newer than the snapshot.
   *
   * @return where to continue, if that limit has ended the scan
   */
  Optional<byte[]> scan(
      MetadataTableId table, byte[] from, byte[] to, int maxChunks, Visitor visitor) {
    boolean[] continues = {true};
    byte[] start = from;
    for (int chunks = 0; continues[0] && Arrays.compareUnsigned(start, to) < 0; chunks++) {
      if (chunks == maxChunks) {
        return Optional.of(start);
      }
      UncommittedRecordOverlay chunk = new UncommittedRecordOverlay(live);
      byte[] end = loadChunk(table, start, to, chunk);
      chunk.scan(
          table,
          start,
          end,
          (key, value) -> {
            continues[0] = visitor.visit(key, value);
            return continues[0];
          });
      start = end;
    }
    return Optional.empty();
  }

  /**
   * Puts the snapshot's values of some changed records into the overlay, and returns the key below
   * which it is complete.
   */
  private byte[] loadChunk(
      MetadataTableId table, byte[] from, byte[] to, UncommittedRecordOverlay chunk) {
    List<byte[]> seen = new ArrayList<>();
    byte[][] lastTaken = {new byte[0]};
    versions.scanRange(
        table,
        from,
        to,
        (id, value) -> {
          if (seen.isEmpty() || !Arrays.equals(seen.getLast(), id.key())) {
            seen.add(id.key());
          }
          if (seen.size() > KEYS_PER_CHUNK) {
            return false;
          }
          if (id.snapshot() >= snapshot && !Arrays.equals(lastTaken[0], id.key())) {
            lastTaken[0] = id.key();
            value.ifPresentOrElse(
                v -> chunk.put(table, id.key(), located(table, id.key(), v)),
                () -> chunk.delete(table, id.key()));
          }
          return true;
        });
    return seen.size() > KEYS_PER_CHUNK ? seen.getLast() : to;
  }
}
