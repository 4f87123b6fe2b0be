package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableVerifyingScan;
import io.troupe.lsm.tool.Losses;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.wal.WalCleanCloseMarker;
import io.troupe.lsm.wal.WalReplay;
import java.io.Closeable;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Verifies every byte of a checkpoint and restores it into a new directory. */
final class CheckpointRestorer {

  private CheckpointRestorer() {}

  /** Returns the number of the last commit that the new store has. */
  static long run(Disk source, Disk target, StoreOptions options) throws IOException {
    Closeable lock = source.lock();
    try (lock) {
      LsmStoreRecovery.LoadedState loaded =
          new LsmStoreRecovery(source, options, LsmNativeMemoryBudget.unlimited()).load();
      LsmTreeVersion version =
          loaded
              .version()
              .orElseThrow(
                  () ->
                      new IOException(
                          "there is no store in the checkpoint directory to restore from"));
      for (SstableMetadata table : version.all()) {
        verify(source, table);
      }
      try (StoreCopyWriter copy = StoreCopyWriter.begin(target)) {
        for (SstableMetadata table : version.all()) {
          copy.linkOrCopy(source, SstableFormat.fileName(table.number()), Optional.empty());
        }
        for (long segment : loaded.segments()) {
          if (segment >= version.walFrom()) {
            copy.copy(source, WalReplay.fileName(segment));
          }
        }
        if (!loaded.segments().isEmpty()) {
          WalCleanCloseMarker.write(target, loaded.lastSequence());
        }
        copy.finish(version, Losses.load(source));
      } catch (NoSpaceException e) {
        throw new NoSpaceException(
            "not enough disk space for the restored store: " + e.getMessage(), e);
      }
      return loaded.lastSequence();
    }
  }

  /**
   * Verifies a whole table, including the index, filter and range sections that iteration may skip.
   */
  static void verify(Disk source, SstableMetadata table) throws IOException {
    String name = SstableFormat.fileName(table.number());
    var check = new CorruptionCollector(name);
    Optional<SstableMetadata> read;
    try {
      read = SstableVerifyingScan.scan(source, table.number(), check);
    } catch (IndexOutOfBoundsException | BufferUnderflowException e) {
      throw new CorruptionException(
          name, 0, "the table is malformed despite valid checksums: " + e);
    }
    if (!check.broken.isEmpty()) {
      throw check.broken.getFirst();
    }
    if (read.isEmpty() || read.get().entries() != table.entries()) {
      throw new CorruptionException(
          name,
          0,
          "the table has "
              + read.map(SstableMetadata::entries).orElse(0L)
              + " entries, the manifest says "
              + table.entries());
    }
  }

  private static final class CorruptionCollector implements SstableVerifyingScan.Visitor {
    final List<CorruptionException> broken = new ArrayList<>();
    private final String name;

    CorruptionCollector(String name) {
      this.name = name;
    }

    @Override
    public void broken(long offset, String what) {
      broken.add(new CorruptionException(name, offset, what));
    }
  }
}
