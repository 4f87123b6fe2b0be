package io.troupe.osd.store;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.tool.Loss;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.function.IntPredicate;

/**
 * The reverse of the object index: which objects have blocks in a segment, and how many blocks.
 *
 * <pre>
 *   key                                    value
 *   | 0 |                                  | 1 | the key at which the conversion continues |, or | 2 | once it is done
 *   | 0 | 0 |                              none: this copy was emptied, and no conversion has begun since
 *   | 1 | segment / 256 (4) |              | stamp (8) |
 *   | 2 | segment (4) |                    | stamp (8) |
 *   | 3 | segment (4) |                    | sum of both stamps before the count (8) | live blocks (4) |
 *   | 4 | segment (4) | object key (32) |  none: a back reference, which also stands for the object's versions
 * </pre>
 *
 * <p>A commit that adds blocks to a segment writes their back references. It also gives each
 * segment that gains or loses blocks a new stamp, which invalidates its count. These writes read
 * nothing, and may be repeated. {@link SegmentIndexUpdater} later counts again, and removes
 * obsolete references. Thread-safe; reads fail with {@link io.troupe.lsm.StoreException}.
 */
public final class SegmentIndex {
  /** The name of the index in the LSM store. */
  public static final String NAME = "osd.segment";

  /** A change of more segments stamps whole groups of this size, to fit into one proposal. */
  static final int GROUP_SEGMENTS = 256;

  private static final byte[] STATE = {0};
  private static final byte[] EMPTIED = {0, 0};
  private static final byte GROUP_STAMP = 1;
  private static final byte STAMP = 2;
  private static final byte COUNT = 3;
  private static final byte REFERENCE = 4;
  private static final byte CONVERTING = 1;
  private static final byte COMPLETE = 2;
  private static final int PREFIX_BYTES = 1 + Integer.BYTES;
  private static final byte[] EMPTY = new byte[0];

  /**
   * What is recorded about a segment.
   *
   * @param liveBlocks empty if the segment has changed since it was counted
   */
  record Usage(long stamp, OptionalInt liveBlocks) {}

  /**
   * The objects of consecutive segments.
   *
   * @param nextSegment the first segment that is left out, if any
   */
  public record Page(List<byte[]> keys, OptionalInt nextSegment) {}

  private final ObjectIndexRecordStore records;
  private final Index index;

  SegmentIndex(ObjectIndexRecordStore records) {
    this.records = records;
    this.index = records.index(NAME);
  }

  /** Whether the conversion has begun, so that every commit must maintain this index. */
  boolean exists() {
    return records.get(index, STATE).isPresent();
  }

  /** Whether every referenced block has a back reference. */
  public boolean isComplete() {
    return unconvertedFrom().isEmpty();
  }

  /** Returns the first object key that may lack its back references. */
  Optional<byte[]> unconvertedFrom() {
    if (records.get(index, EMPTIED).isPresent()) {
      return Optional.of(EMPTY); // the log may have brought the end of an earlier conversion
    }
    byte[] state = records.get(index, STATE).orElse(new byte[] {CONVERTING});
    return state[0] == COMPLETE
        ? Optional.empty()
        : Optional.of(Arrays.copyOfRange(state, 1, state.length));
  }

  /** Returns all segments that may have live blocks. */
  NavigableMap<Integer, Usage> usage() {
    Map<Integer, Long> groups = new HashMap<>();
    NavigableMap<Integer, Usage> all = new TreeMap<>();
    try (Cursor cursor =
        records.cursor(index, KeyRange.between(key(GROUP_STAMP, 0), key(REFERENCE, 0)))) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        int id = segmentIn(key);
        ByteBuffer value = ByteBuffer.wrap(cursor.value());
        long stamp = value.getLong();
        if (key[0] == GROUP_STAMP) {
          groups.put(id, stamp);
        } else if (key[0] == STAMP) {
          all.put(
              id,
              new Usage(stamp + groups.getOrDefault(id / GROUP_SEGMENTS, 0L), OptionalInt.empty()));
        } else {
          all.replace(
              id,
              new Usage(stamp, OptionalInt.empty()),
              new Usage(stamp, OptionalInt.of(value.getInt())));
        }
      }
    }
    return all;
  }

  /** Returns the keys of a segment's objects in ascending order, from a key on. */
  List<byte[]> objectsOf(int segment, byte[] from, int limit) {
    List<byte[]> keys = new ArrayList<>();
    try (Cursor cursor =
        records.cursor(
            index, KeyRange.between(reference(segment, from), key(REFERENCE, segment + 1)))) {
      while (keys.size() < limit && cursor.next()) {
        keys.add(objectIn(cursor.key()));
      }
    }
    return keys;
  }

  /**
   * Returns the objects of whole segments, from the given one on.
   *
   * @param limit the page ends with the segment in which it reaches this size
   * @param lastBreak the page ends before this segment, or else includes all later ones
   */
  public Page objectsFrom(int segment, int limit, int lastBreak) {
    Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    int previous = segment;
    try (Cursor cursor =
        records.cursor(
            index, KeyRange.between(key(REFERENCE, segment), new byte[] {REFERENCE + 1}))) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        int id = segmentIn(key);
        if (id > previous && id <= lastBreak && keys.size() >= limit) {
          return new Page(List.copyOf(keys), OptionalInt.of(id));
        }
        previous = id;
        keys.add(objectIn(key));
      }
    }
    return new Page(List.copyOf(keys), OptionalInt.empty());
  }

  /** Returns the batch that must be committed before a conversion reads the first object. */
  WriteBatch beginConversion() {
    return putState(new WriteBatch(), Optional.of(EMPTY)).delete(index, EMPTIED);
  }

  WriteBatch putState(WriteBatch batch, Optional<byte[]> unconvertedFrom) {
    byte[] from = unconvertedFrom.orElse(EMPTY);
    byte state = unconvertedFrom.isPresent() ? CONVERTING : COMPLETE;
    return batch.put(
        index, STATE, ByteBuffer.allocate(1 + from.length).put(state).put(from).array());
  }

  /** Adds a record's back references from some segments, and returns those that got one. */
  Set<Integer> putReferences(WriteBatch batch, byte[] object, byte[] map, IntPredicate isChosen) {
    Set<Integer> found = new HashSet<>();
    BlockMap.visitStored(
        ByteBuffer.wrap(map),
        (location, blocks) -> {
          int segment = BlockMap.segmentOf(location);
          if (isChosen.test(segment) && found.add(segment)) {
            batch.put(index, reference(segment, object), EMPTY);
          }
        });
    return found;
  }

  void deleteReference(WriteBatch batch, int segment, byte[] object) {
    batch.delete(index, reference(segment, object));
  }

  void putStamps(WriteBatch batch, Set<Integer> segments, long stamp) {
    segments.forEach(id -> batch.put(index, key(STAMP, id), encode(stamp)));
  }

  /** Invalidates the counts of segments that already have a stamp. */
  void invalidate(WriteBatch batch, Set<Integer> segments, long stamp) {
    if (segments.size() <= GROUP_SEGMENTS) {
      putStamps(batch, segments, stamp);
    } else {
      segments.stream()
          .map(id -> id / GROUP_SEGMENTS)
          .distinct()
          .forEach(group -> batch.put(index, key(GROUP_STAMP, group), encode(stamp)));
    }
  }

  /** Records the count of a segment that can gain no more blocks. An empty one is removed. */
  void putCount(WriteBatch batch, int segment, long stamp, int liveBlocks) {
    if (liveBlocks == 0) {
      batch.delete(index, key(STAMP, segment)).delete(index, key(COUNT, segment));
    } else {
      batch.put(
          index,
          key(COUNT, segment),
          ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
              .putLong(stamp)
              .putInt(liveBlocks)
              .array());
    }
  }

  /** Returns a batch that changes nothing, but has to pass through the log. */
  WriteBatch barrier() {
    return new WriteBatch().delete(index, new byte[] {REFERENCE + 1});
  }

  /**
   * Empties those segment indices of a node that a repair may have damaged, so that they are built
   * again. A missing back reference would free live blocks. Call it before any store or set is
   * opened.
   */
  static void resetDamaged(Store store) throws IOException {

    WriteBatch batch = new WriteBatch().reclaiming();
    for (Index index : store.indices()) {
      if (index.name().endsWith(NAME) && mayBeDamaged(store, index)) {
        batch
            .deleteRange(index, KeyRange.all())
            .put(index, STATE, new byte[] {CONVERTING})
            .put(index, EMPTIED, EMPTY);
      }
    }
    try {
      if (batch.size() > 0) {
        store.commit(batch, Durability.SYNC).toCompletableFuture().join();
      }
    } catch (CompletionException e) {
      throw new IOException("cannot reset the segment index after a repair: " + e.getMessage(), e);
    }
  }

  /** A lost object record counts too, because an older one may have taken its place. */
  private static boolean mayBeDamaged(Store store, Index index) {
    List<Loss> losses = store.losses(index.name().equals(NAME) ? "osd." : "");
    String objects = index.name().replace(NAME, ReferencedBlockIndex.OBJECTS);
    boolean hasLostRecords =
        losses.stream().anyMatch(l -> l.indexName().equals(objects))
            || store.losses("osd.").stream().anyMatch(l -> l.index() < 0);
    return losses.stream().anyMatch(l -> l.indexName().equals(index.name()))
        || (hasLostRecords && store.get(index, STATE).isPresent());
  }

  private static byte[] encode(long stamp) {
    return ByteBuffer.allocate(Long.BYTES).putLong(stamp).array();
  }

  private static byte[] key(byte kind, int segment) {
    return ByteBuffer.allocate(PREFIX_BYTES).put(kind).putInt(segment).array();
  }

  private static byte[] reference(int segment, byte[] object) {
    return ByteBuffer.allocate(PREFIX_BYTES + object.length)
        .put(REFERENCE)
        .putInt(segment)
        .put(object)
        .array();
  }

  private static int segmentIn(byte[] key) {
    return ByteBuffer.wrap(key).getInt(1);
  }

  private static byte[] objectIn(byte[] reference) {
    return Arrays.copyOfRange(reference, PREFIX_BYTES, reference.length);
  }
}
