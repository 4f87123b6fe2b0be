package io.troupe.lsm.tool;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.table.TableDefaults;
import io.troupe.lsm.table.TableFormat;
import io.troupe.lsm.table.TableWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Creates a repair's new tables under unused file numbers. */
final class RepairTableFactory {

  private final Disk disk;
  private final List<Long> created = new ArrayList<>();
  private long next;

  RepairTableFactory(Disk disk, long first) {
    this.disk = disk;
    this.next = first;
  }

  TableWriter createWriter(int index) throws IOException {
    long number = nextFileNumber();
    created.add(number);
    return new TableWriter(
        disk, number, index, TableDefaults.BLOCK_BYTES, TableDefaults.COMPRESSION);
  }

  long nextFileNumber() {
    return next++;
  }

  /** Deletes the tables created so far, which no manifest references yet. */
  void abandon() throws IOException {
    for (long number : created) {
      disk.delete(TableFormat.fileName(number));
    }
  }
}
