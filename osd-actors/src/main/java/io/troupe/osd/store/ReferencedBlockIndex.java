package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.WriteBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Derives from an object index which blocks a copy should hold. It needs no open store, so
 * followers use it too. Reads fail with {@link io.troupe.lsm.StoreException}. Thread-safe.
 */
public final class ReferencedBlockIndex {
  /** The name of the index that holds the block maps. */
  public static final String OBJECTS = "osd.object";

  /** The name of the index that holds the stripes of coded segments. */
  public static final String STRIPES = "osd.stripe";

  /** Receives one block that lies in a segment. */
  @FunctionalInterface
  public interface BlockVisitor {
    /**
     * Visits a block.
     *
     * @param onlyLooksLikeZeros whether it has the checksum of zeros, but other contents
     */
    void block(int segment, int block, int checksum, boolean onlyLooksLikeZeros);
  }

  /** Receives a range of locations within one segment. */
  @FunctionalInterface
  public interface RunVisitor {
    void run(long from, long below);
  }

  /** The key and the encoded block map of an object. */
  public record Entry(byte[] key, byte[] value) {
    /** An object without blocks. */
    public static Entry deleted(byte[] key) {
      return new Entry(key, BlockMap.create(0).encode(false));
    }

    /** Visits the blocks that lie in segments. */
    public void forEachRun(RunVisitor visitor) {
      BlockMap.visitStored(ByteBuffer.wrap(value), (from, n) -> visitor.run(from, from + n));
    }

    /** Visits the blocks that lie in segments, with their checksums. */
    public void forEachBlock(BlockVisitor visitor) {
      BlockMap map = BlockMap.decode(value);
      for (int b = 0; b < map.blocks(); b++) {
        if (map.isStored(b) && !map.isLost(b)) {
          visitor.block(
              BlockMap.segmentOf(map.location(b)),
              BlockMap.blockOf(map.location(b)),
              map.checksum(b),
              map.onlyLooksLikeZeros(b));
        }
      }
    }

    /** The location after the highest block, or 0 if no block lies in a segment. */
    public long end() {
      long[] end = {0};
      forEachRun((from, below) -> end[0] = Math.max(end[0], below));
      return end[0];
    }

    /** The key from which a scan continues after this object. */
    public byte[] successor() {
      return Arrays.copyOf(key, key.length + 1);
    }
  }

  private final ObjectIndexRecordStore indexRecordStore;
  private final Index objects;
  private final Index store;
  private final Index stripes;
  private final VersionIndex versions;
  private final SegmentIndex segments;

  public ReferencedBlockIndex(ObjectIndexRecordStore indexRecordStore) {
    this.indexRecordStore = indexRecordStore;
    this.objects = indexRecordStore.index(OBJECTS);
    this.store = indexRecordStore.index("osd.store");
    this.stripes = indexRecordStore.index(STRIPES);
    this.versions = new VersionIndex(indexRecordStore);
    this.segments = new SegmentIndex(indexRecordStore);
  }

  public SegmentIndex segments() {
    return segments;
  }

  /** Reads objects in key order. Fewer than the limit are returned only at the end of the index. */
  public List<Entry> scan(byte[] from, int limit) {
    List<Entry> found = new ArrayList<>();
    try (Cursor cursor = cursor(from)) {
      while (found.size() < limit && cursor.next()) {
        found.add(new Entry(cursor.key(), cursor.value()));
      }
    }
    return found;
  }

  Cursor cursor(byte[] from) {
    return indexRecordStore.cursor(objects, KeyRange.from(from));
  }

  public Optional<Entry> get(byte[] key) {
    return indexRecordStore.get(objects, key).map(value -> new Entry(key, value));
  }

  /**
   * Returns the record with that key, which has no blocks if it is deleted, followed by all
   * preserved versions to which blocks may have moved from it since the key was noted.
   */
  public List<Entry> withVersions(byte[] key) {
    return withVersionsIf(
        key,
        file ->
            !ObjectIndexKeys.isVersion(key) && versions.volumeRecord(file.volume()).isPresent());
  }

  /** Returns all records that a back reference of the {@link SegmentIndex} stands for. */
  public List<Entry> withAllVersions(byte[] key) {
    return withVersionsIf(key, file -> true);
  }

  private List<Entry> withVersionsIf(byte[] key, Predicate<FileId> mayHaveVersions) {
    List<Entry> found = new ArrayList<>();
    found.add(get(key).orElseGet(() -> Entry.deleted(key)));
    FileId file = ObjectIndexKeys.fileIn(key);
    if (mayHaveVersions.test(file)) {
      try (Cursor cursor =
          indexRecordStore.cursor(
              objects,
              ObjectIndexKeys.versions(
                  file, ObjectIndexKeys.objectIn(key), 1, Integer.MAX_VALUE))) {
        while (cursor.next()) {
          found.add(new Entry(cursor.key(), cursor.value()));
        }
      }
    }
    return found;
  }

  /** Returns the key of a segment's record in {@link #STRIPES}. */
  public static byte[] stripeKey(int segment) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put((byte) 1).putInt(segment).array();
  }

  /** Whether a segment is stored as shards, so that no member needs a copy of it. */
  public boolean isCoded(int segment) {
    return indexRecordStore.get(stripes, stripeKey(segment)).isPresent();
  }

  /** Empty until a master of this release has served the set. */
  public Optional<ReplicaHealingCheckpoint> checkpoint() {
    return indexRecordStore
        .get(store, ReplicaHealingCheckpoint.KEY)
        .map(ReplicaHealingCheckpoint::decode);
  }

  CompletionStage<Long> commit(ReplicaHealingCheckpoint checkpoint) {
    return indexRecordStore.commit(
        new WriteBatch().put(store, ReplicaHealingCheckpoint.KEY, checkpoint.encode()).reclaiming(),
        Durability.SYNC);
  }

  /** Segments with lower numbers may hold data that the index has lost, and must be kept whole. */
  public int firstReclaimableSegment() {
    return ObjectStoreIdentityVerifier.lossesIn(indexRecordStore).firstReclaimableSegment();
  }
}
