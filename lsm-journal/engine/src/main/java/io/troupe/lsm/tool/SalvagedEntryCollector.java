package io.troupe.lsm.tool;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.range.RangeTombstone;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableSalvager;
import io.troupe.lsm.table.SstableWriter;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Summarizes the readable contents of a corrupt table, and optionally copies them to a new table.
 */
final class SalvagedEntryCollector implements SstableSalvager.Visitor {

  private static final String RESURRECTION_WARNING = "; older versions of these keys may reappear";

  static final String RANGES_LOST =
      "range tombstones are unreadable; the keys that they deleted may reappear";

  private final long number;
  private final Optional<SstableWriter> writer;
  private final List<Loss> losses = new ArrayList<>();
  private long entries;
  private long tombstones;
  private long ranges;
  private long lowest = Long.MAX_VALUE;
  private long highest;
  private byte[] smallest = new byte[0];
  private byte[] largest = new byte[0];
  private boolean openEnd;

  private SalvagedEntryCollector(long number, Optional<SstableWriter> writer) {
    this.number = number;
    this.writer = writer;
  }

  /**
   * The result of inspecting a table.
   *
   * @param index the index id; empty if the footer is corrupt
   * @param meta metadata of the readable contents; empty if there are none
   * @param losses the losses, without index and sequence numbers
   */
  record Summary(OptionalInt index, Optional<SstableMetadata> meta, List<Loss> losses) {}

  /** Summarizes a table without writing anything. */
  static Summary inspect(Disk disk, long number) throws IOException {
    var remains = new SalvagedEntryCollector(number, Optional.empty());
    OptionalInt index = SstableSalvager.read(disk, number, remains);
    return new Summary(
        index,
        remains.entries + remains.ranges == 0
            ? Optional.empty()
            : Optional.of(remains.meta(index.orElse(0))),
        List.copyOf(remains.losses));
  }

  /** Copies a table's readable contents, which must not be empty, to a new table. */
  static SstableMetadata write(Disk disk, long number, SstableWriter to) throws IOException {
    SstableSalvager.read(disk, number, new SalvagedEntryCollector(number, Optional.of(to)));
    return to.finish();
  }

  private SstableMetadata meta(int index) {
    return new SstableMetadata(
        number, index, 0, entries, tombstones, ranges, lowest, highest, smallest, largest, openEnd);
  }

  @Override
  public void entry(
      byte[] key,
      int keyLength,
      long sequence,
      byte kind,
      MemorySegment value,
      long valueOffset,
      int valueLength)
      throws IOException {
    if (entries == 0) {
      smallest = Arrays.copyOf(key, keyLength);
    }
    largest = Arrays.copyOf(key, keyLength);
    entries++;
    tombstones += kind == LsmEntryType.DELETE ? 1 : 0;
    noteSequence(sequence);
    if (writer.isPresent()) {
      writer.get().add(key, keyLength, sequence, kind, value, valueOffset, valueLength);
    }
  }

  @Override
  public void range(RangeTombstone range) {
    if (entries + ranges == 0 || Arrays.compareUnsigned(range.from(), smallest) < 0) {
      smallest = range.from();
    }
    if (Arrays.compareUnsigned(range.to(), largest) > 0) {
      largest = range.to();
      openEnd = true;
    }
    ranges++;
    noteSequence(range.sequence());
    if (writer.isPresent()) {
      writer.get().addRange(range.from(), range.to(), range.sequence());
    }
  }

  @Override
  public void lost(long offset, Optional<byte[]> before, Optional<byte[]> behind) {
    losses.add(
        Loss.of(SstableFormat.fileName(number), offset, "entries" + RESURRECTION_WARNING)
            .withKeyRange(before, behind));
  }

  @Override
  public void rangesLost(long offset) {
    losses.add(Loss.of(SstableFormat.fileName(number), offset, RANGES_LOST));
  }

  private void noteSequence(long sequence) {
    lowest = Math.min(lowest, sequence);
    highest = Math.max(highest, sequence);
  }
}
