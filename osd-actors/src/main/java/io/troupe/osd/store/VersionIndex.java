package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * The index records of preserved versions. The versions themselves lie among the live block maps
 * ({@link ObjectIndexKeys}), so that healing, scrubbing and space reclamation cover them. The index
 * {@code osd.snapshot} has two more kinds of records:
 *
 * <pre>
 *   | volume uuid (16) |                                         see {@link StoreSnapshotSets}
 *   | volume uuid (16) | snapshot (4) | inode (8) | object (8) |   one marker per version; no value
 * </pre>
 *
 * <p>The markers list what has changed after each snapshot. Thread-safe; reads fail with {@link
 * StoreException}.
 */
public final class VersionIndex {
  /** The name of the index of the markers and the snapshot sets. */
  public static final String SNAPSHOTS = "osd.snapshot";

  private static final int VOLUME_BYTES = 16;

  /** One version, and the position from which a scan continues after it. */
  record Marker(long inode, VersionId id, byte[] next) {}

  /**
   * A change of one version's records.
   *
   * @param value empty to delete the version
   * @param inline the new record of its inline blocks, if that changes; an empty array deletes it
   * @param staged the changed records of single inline blocks; an empty array deletes one
   */
  record Update(
      VersionId id, Optional<byte[]> value, Optional<byte[]> inline, Map<Integer, byte[]> staged) {
    /** The approximate size of the keys and the marker. */
    private static final int OVERHEAD_BYTES = 192;

    private static final int STAGED_KEY_BYTES = 64;
    private static final byte[] DELETED = new byte[0];

    /** Stores a version, or deletes it if it covers nothing. */
    static Update of(PreservedVersion version, boolean changesInline) {
      BlockMap map = version.map();
      Map<Integer, byte[]> shared = map.isStaged() ? Map.of() : map.inlineBlocks();
      Map<Integer, byte[]> staged = new TreeMap<>();
      map.changedStagedRecords().stream()
          .forEach(
              b ->
                  staged.put(
                      b,
                      map.inlineBytes(b)
                          .map(bytes -> InlineBlockCodec.encode(Map.of(b, bytes)))
                          .orElse(DELETED)));
      return new Update(
          version.id(),
          version.covered().isEmpty() ? Optional.empty() : Optional.of(version.encode()),
          changesInline
              ? Optional.of(shared.isEmpty() ? DELETED : InlineBlockCodec.encode(shared))
              : Optional.empty(),
          staged);
    }

    static Update deleting(PreservedVersion version) {
      BlockMap empty = version.map().copy();
      empty.truncate(0);
      return of(
          new PreservedVersion(version.id(), new BitSet(), empty), empty.mayHaveInlineRecord());
    }

    long bytes() {
      return (long) OVERHEAD_BYTES
          + value.map(v -> v.length).orElse(0)
          + inline.map(v -> v.length).orElse(0)
          + staged.values().stream().mapToLong(v -> STAGED_KEY_BYTES + v.length).sum();
    }
  }

  private final ObjectIndexRecordStore records;
  private final Index objects;
  private final Index inline;
  private final Index snapshots;

  VersionIndex(ObjectIndexRecordStore records) {
    this.records = records;
    this.objects = records.index(ReferencedBlockIndex.OBJECTS);
    this.inline = records.index("osd.inline");
    this.snapshots = records.index(SNAPSHOTS);
  }

  /**
   * Returns an object's versions with numbers in a range, both inclusive, newest first and without
   * inline bytes.
   */
  List<PreservedVersion> of(FileId file, long object, int from, int through) {
    if (from == through) {
      VersionId id = new VersionId(object, from);
      return records
          .get(objects, ObjectIndexKeys.version(file, id))
          .map(value -> PreservedVersion.decode(id, value))
          .stream()
          .toList();
    }
    return from > through
        ? List.of()
        : scan(ObjectIndexKeys.versions(file, object, from, through), Integer.MAX_VALUE);
  }

  /** Returns a version without its inline bytes. It covers nothing if the index lacks it. */
  PreservedVersion find(FileId file, VersionId id) {
    return of(file, id.object(), id.snapshot(), id.snapshot()).stream()
        .findAny()
        .orElseGet(() -> PreservedVersion.empty(id));
  }

  /** Returns a file's versions in key order, after the given one and without inline bytes. */
  List<PreservedVersion> after(FileId file, Optional<VersionId> last, int limit) {
    byte[] from =
        last.map(id -> ObjectIndexKeys.successor(ObjectIndexKeys.version(file, id)))
            .orElseGet(() -> ObjectIndexKeys.object(file, Long.MIN_VALUE));
    return scan(KeyRange.between(from, ObjectIndexKeys.lastOf(ObjectIndexKeys.file(file))), limit);
  }

  private List<PreservedVersion> scan(KeyRange range, int limit) {
    List<PreservedVersion> found = new ArrayList<>();
    try (Cursor c = records.cursor(objects, range)) {
      while (found.size() < limit && c.next()) {
        found.add(PreservedVersion.decode(ObjectIndexKeys.versionIn(c.key()), c.value()));
      }
    }
    return found;
  }

  /** Adds the bytes of the version's inline blocks to its map, and returns the version. */
  PreservedVersion withInline(FileId file, PreservedVersion version) {
    byte[] key = ObjectIndexKeys.version(file, version.id());
    BlockMap map = version.map();
    if (map.isStaged()) {
      map.stagedRecords().stream()
          .forEach(b -> records.get(inline, ObjectIndexKeys.block(key, b)).ifPresent(map::with));
    } else if (map.mayHaveInlineRecord()) {
      records.get(inline, key).ifPresent(map::with);
    }
    return version;
  }

  /**
   * Returns markers with numbers in a range, in key order.
   *
   * @param position a {@link Marker#next} of an earlier call
   */
  List<Marker> markers(VolumeId volume, int from, int below, Optional<byte[]> position, int limit) {
    byte[] first = key(volume, 4).putInt(Math.max(1, from)).array();
    byte[] end = key(volume, 4).putInt(below).array();
    byte[] start = position.filter(p -> Arrays.compareUnsigned(p, first) > 0).orElse(first);
    List<Marker> found = new ArrayList<>();
    if (below <= 0 || Arrays.compareUnsigned(start, end) >= 0) {
      return found;
    }
    try (Cursor c = records.cursor(snapshots, KeyRange.between(start, end))) {
      while (found.size() < limit && c.next()) {
        ByteBuffer key = ByteBuffer.wrap(c.key()).position(VOLUME_BYTES);
        int snapshot = key.getInt();
        found.add(
            new Marker(
                key.getLong(),
                new VersionId(key.getLong(), snapshot),
                ObjectIndexKeys.successor(key.array())));
      }
    }
    return found;
  }

  void addTo(WriteBatch batch, FileId file, Update update) {
    byte[] key = ObjectIndexKeys.version(file, update.id());
    byte[] marker =
        key(file.volume(), 20)
            .putInt(update.id().snapshot())
            .putLong(file.inode())
            .putLong(update.id().object())
            .array();
    update
        .value()
        .ifPresentOrElse(
            value -> batch.put(objects, key, value).put(snapshots, marker, new byte[0]),
            () -> batch.delete(objects, key).delete(snapshots, marker));
    update.inline().ifPresent(value -> putInline(batch, key, value));
    update
        .staged()
        .forEach((block, value) -> putInline(batch, ObjectIndexKeys.block(key, block), value));
  }

  private void putInline(WriteBatch batch, byte[] key, byte[] value) {
    if (value.length == 0) {
      batch.delete(inline, key);
    } else {
      batch.put(inline, key, value);
    }
  }

  Optional<byte[]> volumeRecord(VolumeId volume) {
    return records.get(snapshots, key(volume, 0).array());
  }

  /** Returns the volumes that have a record, with one seek for each. */
  List<VolumeId> recordedVolumes() {
    List<VolumeId> volumes = new ArrayList<>();
    for (KeyRange rest = KeyRange.all(); ; ) {
      try (Cursor c = records.cursor(snapshots, rest)) {
        if (!c.next()) {
          return volumes;
        }
        ByteBuffer key = ByteBuffer.wrap(c.key());
        VolumeId volume = new VolumeId(new UUID(key.getLong(), key.getLong()));
        if (!key.hasRemaining()) {
          volumes.add(volume);
        }
        // Keys compare unsigned, so -1 follows the number of every marker.
        rest = KeyRange.from(key(volume, 4).putInt(-1).array());
      }
    }
  }

  /** Commits a volume's record with a sync, even on a full disk. */
  CompletionStage<Long> commitVolumeRecord(VolumeId volume, byte[] value) {
    return records.commit(
        new WriteBatch().put(snapshots, key(volume, 0).array(), value).reclaiming(),
        Durability.SYNC);
  }

  /** Deletes a volume's record with a sync, even on a full disk. */
  CompletionStage<Long> deleteVolumeRecord(VolumeId volume) {
    return records.commit(
        new WriteBatch().delete(snapshots, key(volume, 0).array()).reclaiming(), Durability.SYNC);
  }

  private static ByteBuffer key(VolumeId volume, int more) {
    return ByteBuffer.allocate(VOLUME_BYTES + more)
        .putLong(volume.uuid().getMostSignificantBits())
        .putLong(volume.uuid().getLeastSignificantBits());
  }
}
