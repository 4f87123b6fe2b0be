package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Changes of one file's index records, made together.
 *
 * @param record of the file, if it changes
 * @param endsCuts whether the record was {@linkplain FileRecord#isToBeKept to be kept} and is not
 *     any more
 * @param puts encoded block maps by object
 * @param inlinePuts records of {@link InlineBlocks} by object
 * @param deletes objects whose block maps go
 * @param inlineDeletes objects whose inline blocks go
 * @param staged records of single inline blocks
 */
record IndexChange(
    FileId file,
    Optional<FileRecord> record,
    boolean endsCuts,
    Map<Long, byte[]> puts,
    Map<Long, byte[]> inlinePuts,
    List<Long> deletes,
    List<Long> inlineDeletes,
    List<StagedBlock> staged) {
  /**
   * The record of one block of a staged object.
   *
   * @param value encoded by {@link InlineBlocks}; absent if the record is deleted
   */
  record StagedBlock(long object, int block, Optional<byte[]> value) {}

  /** What a record costs beside its value, about. */
  private static final long OVERHEAD_BYTES = 64;

  static IndexChange of(FileId file, Optional<FileRecord> record) {
    return new IndexChange(
        file,
        record,
        false,
        new HashMap<>(),
        new HashMap<>(),
        new ArrayList<>(),
        new ArrayList<>(),
        new ArrayList<>());
  }

  /**
   * An object is as this map says.
   *
   * @param withEpoch whether objects that were cut off before are told apart by when they began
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
              object, block, bytes.map(one -> InlineBlocks.encode(Map.of(block, one)))));
    }
    if (!isStaged && !map.inlineBlocks().isEmpty()) {
      inlinePuts.put(object, InlineBlocks.encode(map.inlineBlocks()));
    } else if (map.mayHaveInlineRecord()) {
      inlineDeletes.add(object);
    }
  }

  /** An object goes of which that was known. */
  void delete(long object, BlockMap map) {
    deletes.add(object);
    map.stagedRecords().stream()
        .forEach(b -> staged.add(new StagedBlock(object, b, Optional.empty())));
    if (map.mayHaveInlineRecord()) {
      inlineDeletes.add(object);
    }
  }

  /** Whether the file is {@linkplain Residence#isNeeded needed} here from now on. */
  boolean isNeeded() {
    return record.filter(r -> r.residence().isNeeded()).isPresent();
  }

  /** The same changes, and one of the file's record. */
  IndexChange with(FileRecord before, FileRecord after) {
    boolean ends = !after.isToBeKept() && before.isToBeKept();
    return new IndexChange(
        file, Optional.of(after), ends, puts, inlinePuts, deletes, inlineDeletes, staged);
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
    return sum;
  }
}
