package io.troupe.lsm.tool;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.table.SstableDefaultSettings;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Creates a repair's new tables under unused file numbers. */
final class RepairSstableFactory {

  private final Disk disk;
  private final List<Long> created = new ArrayList<>();
  private long next;

  RepairSstableFactory(Disk disk, long first) {
    this.disk = disk;
    this.next = first;
  }

  SstableWriter createWriter(int index) throws IOException {
    long number = nextFileNumber();
    created.add(number);
    return new SstableWriter(
        disk,
        number,
        index,
        SstableDefaultSettings.BLOCK_BYTES,
        SstableDefaultSettings.COMPRESSION);
  }

  long nextFileNumber() {
    return next++;
  }

  /** Deletes the tables created so far, which no manifest references yet. */
  void abandon() throws IOException {
    for (long number : created) {
      disk.delete(SstableFormat.fileName(number));
    }
  }
}
