package io.troupe.lsm.tool;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.range.RangeTombstone;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableVerifyingScan;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;

/** Verifies a table and compares it with its manifest entry. */
final class SstableVerifier implements SstableVerifyingScan.Visitor {

  private final String name;
  private final Consumer<Finding> found;
  private boolean broken;

  private SstableVerifier(String name, Consumer<Finding> found) {
    this.name = name;
    this.found = found;
  }

  static void run(Disk disk, SstableMetadata expected, Consumer<Finding> found) throws IOException {
    run(disk, expected.number(), Optional.of(expected), found);
  }

  /** Verifies a table without a manifest entry. */
  static void run(Disk disk, long number, Consumer<Finding> found) throws IOException {
    run(disk, number, Optional.empty(), found);
  }

  private static void run(
      Disk disk, long number, Optional<SstableMetadata> expected, Consumer<Finding> found)
      throws IOException {
    var check = new SstableVerifier(SstableFormat.fileName(number), found);
    try {
      Optional<SstableMetadata> read = SstableVerifyingScan.scan(disk, number, check);
      if (check.broken) {
        return;
      }
      if (read.isEmpty()) {
        check.broken(0, "the table is empty");
      } else if (expected.isPresent()) {
        check.compare(expected.get(), read.get());
      }
    } catch (IndexOutOfBoundsException | BufferUnderflowException e) {
      check.broken(0, "the table is malformed despite valid checksums: " + e);
    }
  }

  private void compare(SstableMetadata expected, SstableMetadata read) {
    checkEqual("index", expected.index(), read.index());
    checkEqual("size", expected.bytes(), read.bytes());
    checkEqual("number of entries", expected.entries(), read.entries());
    checkEqual("number of deletes", expected.tombstones(), read.tombstones());
    checkEqual("number of range tombstones", expected.ranges(), read.ranges());
    checkEqual("lowest sequence number", expected.lowestSequence(), read.lowestSequence());
    checkEqual("highest sequence number", expected.highestSequence(), read.highestSequence());
    if (!Arrays.equals(expected.smallest(), read.smallest())) {
      broken(0, "the table's smallest key is not the one in the manifest");
    }
    if (!Arrays.equals(expected.largest(), read.largest())
        || expected.openEnd() != read.openEnd()) {
      broken(0, "the table's largest key is not the one in the manifest");
    }
  }

  private void checkEqual(String what, long expected, long read) {
    if (expected != read) {
      broken(0, "the table's " + what + " is " + read + ", the manifest says " + expected);
    }
  }

  @Override
  public void range(RangeTombstone range) {
    if (Arrays.compareUnsigned(range.from(), range.to()) >= 0) {
      broken(0, "the table has a range tombstone with an empty key range");
    }
  }

  @Override
  public void broken(long offset, String what) {
    broken = true;
    found.accept(new Finding(true, name, offset, what));
  }
}
