package io.troupe.lsm.tool;

import io.troupe.lsm.Index;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.wal.WalReplay;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Offline statistics of a store, from its manifest and log.
 *
 * @param levels the non-empty levels
 * @param segments the number of log segments that recovery needs
 * @param flushedSequence all batches up to this one are in tables
 * @param lastSequence sequence number of the last batch
 */
public record Stats(List<Level> levels, long segments, long flushedSequence, long lastSequence) {

  public Stats {
    levels = List.copyOf(levels);
  }

  /** The tables of one level of an index. */
  public record Level(
      String index, int level, int tables, long bytes, long entries, long deletes, long ranges) {}

  /** Collects the statistics of the store in a directory. */
  public static Stats of(Path directory) throws IOException {
    Disk disk = LocalDirectoryDisk.readOnly(directory);
    Closeable lock = disk.lock();
    try (lock) {
      LsmTreeVersion version =
          ManifestLog.load(disk)
              .orElseThrow(() -> new IOException("there is no store in the directory"));
      List<Level> levels = new ArrayList<>();
      for (Index index : version.indices()) {
        for (int level = 0; level < LsmTreeVersion.LEVELS; level++) {
          List<SstableMetadata> tables = version.level(index.id(), level);
          if (!tables.isEmpty()) {
            levels.add(
                new Level(
                    index.name(),
                    level,
                    tables.size(),
                    tables.stream().mapToLong(SstableMetadata::bytes).sum(),
                    tables.stream().mapToLong(SstableMetadata::entries).sum(),
                    tables.stream().mapToLong(SstableMetadata::tombstones).sum(),
                    tables.stream().mapToLong(SstableMetadata::ranges).sum()));
          }
        }
      }
      long segments = WalReplay.segments(disk).stream().filter(s -> s >= version.walFrom()).count();
      long last =
          WalVerifier.run(disk, version.walFrom(), version.flushedSequence(), finding -> {});
      return new Stats(levels, segments, version.flushedSequence(), last);
    }
  }
}
