package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An atomic update of one file's index records.
 *
 * @param record the file's record, if it changes
 * @param endsPendingWork whether the record had {@linkplain OsdFileLifecycleRecord#hasPendingWork
 *     pending work} and no longer has
 * @param puts encoded block maps by object
 * @param inlinePuts records of {@link InlineBlockCodec} by object
 * @param deletes objects whose block maps are deleted
 * @param inlineDeletes objects whose inline records are deleted
 * @param staged records of single inline blocks
 * @param versions changes of preserved versions
 */
record PerFileObjectIndexUpdate(
    FileId file,
    Optional<OsdFileLifecycleRecord> record,
    boolean endsPendingWork,
    Map<Long, byte[]> puts,
    Map<Long, byte[]> inlinePuts,
    List<Long> deletes,
    List<Long> inlineDeletes,
    List<StagedBlock> staged,
    List<VersionIndex.Update> versions) {
  /**
   * The record of one block of a staged object.
   *
   * @param value encoded by {@link InlineBlockCodec}; absent if the record is deleted
   */
  record StagedBlock(long object, int block, Optional<byte[]> value) {}

  /** The approximate size of a record without its value. */
  private static final long OVERHEAD_BYTES = 64;

  static PerFileObjectIndexUpdate of(FileId file, Optional<OsdFileLifecycleRecord> record) {
    return new PerFileObjectIndexUpdate(
        file,
        record,
        false,
        new HashMap<>(),
        new HashMap<>(),
        new ArrayList<>(),
        new ArrayList<>(),
        new ArrayList<>(),
        new ArrayList<>());
  }

  /**
   * Stores an object's map.
   *
   * @param withEpoch whether to store the creation epoch, which distinguishes it from truncated
   *     objects
   */
  void put(long object, BlockMap map, boolean withEpoch) {
    puts.put(object, map.encode(withEpoch));
    boolean isStaged = map.isStaged();
    BitSet changed = map.changedStagedRecords();
    for (int b = changed.nextSetBit(0); b >= 0; b = changed.nextSetBit(b + 1)) {
      int block = b;
      Optional<byte[]> bytes = isStaged ? map.inlineBytes(block) : Optional.empty();
      staged.add(
          new StagedBlock(
              object, block, bytes.map(one -> InlineBlockCodec.encode(Map.of(block, one)))));
    }
    if (!isStaged && !map.inlineBlocks().isEmpty()) {
      inlinePuts.put(object, InlineBlockCodec.encode(map.inlineBlocks()));
    } else if (map.mayHaveInlineRecord()) {
      inlineDeletes.add(object);
    }
  }

  /** Deletes an object and the inline records that its map names. */
  void delete(long object, BlockMap map) {
    deletes.add(object);
    map.stagedRecords().stream()
        .forEach(b -> staged.add(new StagedBlock(object, b, Optional.empty())));
    if (map.mayHaveInlineRecord()) {
      inlineDeletes.add(object);
    }
  }

  /** Whether the file is {@linkplain MigrationState#isNeeded needed} here from now on. */
  boolean isNeeded() {
    return record.filter(r -> r.migrationState().isNeeded()).isPresent();
  }

  /** Returns this update with a change of the file's record added. */
  PerFileObjectIndexUpdate with(OsdFileLifecycleRecord before, OsdFileLifecycleRecord after) {
    boolean ends = !after.hasPendingWork() && before.hasPendingWork();
    return new PerFileObjectIndexUpdate(
        file, Optional.of(after), ends, puts, inlinePuts, deletes, inlineDeletes, staged, versions);
  }

  long bytes() {
    long records = 1L + deletes.size() + inlineDeletes.size() + puts.size() + inlinePuts.size();
    long sum = OVERHEAD_BYTES * records;
    for (Map<Long, byte[]> m : List.of(puts, inlinePuts)) {
      for (byte[] value : m.values()) {
        sum += value.length;
      }
    }
    for (StagedBlock b : staged) {
      sum += OVERHEAD_BYTES + b.value().map(v -> v.length).orElse(0);
    }
    for (VersionIndex.Update v : versions) {
      sum += v.bytes();
    }
    return sum;
  }
}
