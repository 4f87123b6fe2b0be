package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.util.Optional;

/**
 * Creates a checkpoint from the current version's tables, which contain exactly the batches up to
 * its flushed sequence number. Writes, flushes and compactions continue, because tables are
 * immutable and the acquired view prevents their deletion.
 */
final class LsmCheckpointWriter {

  private final LsmEngineContext core;

  LsmCheckpointWriter(LsmEngineContext core) {
    this.core = core;
  }

  /** Returns the sequence number of the last batch that is in the copy. */
  long copy(Disk target, Optional<Disk> earlier) throws IOException {
    core.checkOpen();
    StoreReadView view = core.views().acquire();
    try (StoreCopyWriter copy = StoreCopyWriter.begin(target)) {
      LsmTreeVersion version = view.version();
      for (SstableMetadata table : version.all()) {
        core.checkOpen();
        copy.linkOrCopy(core.disk(), SstableFormat.fileName(table.number()), earlier);
      }
      copy.finish(version, core.losses());
      return version.flushedSequence();
    } finally {
      core.views().release(view);
    }
  }
}
