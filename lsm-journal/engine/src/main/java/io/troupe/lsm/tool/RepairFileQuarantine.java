package io.troupe.lsm.tool;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.table.SstableFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;

/**
 * Preserves the files that a repair removes, before the store stops using them. Log segments are
 * copied, because the store recycles them; tables are immutable and are hard-linked.
 */
final class RepairFileQuarantine {

  private static final int CHUNK_BYTES = 1 << 20;

  private final Disk store;
  private final Disk directory;

  RepairFileQuarantine(Disk store, Disk directory) {
    this.store = store;
    this.directory = directory;
  }

  /** Durably links or copies files into the quarantine. The originals may then be deleted. */
  void preserve(Collection<String> names) throws IOException {
    for (String name : names) {
      boolean immutable = SstableFormat.number(name).isPresent();
      if (!immutable || !store.link(name, directory)) {
        copy(name);
      }
    }
    directory.sync();
  }

  private void copy(String name) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    try (DiskFile from = store.open(name);
        DiskFile to = directory.create(name)) {
      long at = 0;
      for (int read = from.read(0, chunk); read > 0; read = from.read(at, chunk.clear())) {
        to.write(at, chunk.flip());
        at += read;
      }
      to.force();
    }
  }
}
