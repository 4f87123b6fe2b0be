package io.troupe.mrc.namespace;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.DirectoryUsagePage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Answers {@link io.troupe.actors.volume.VolumeCommand.SumDirectory}. */
record DirectoryUsageReader(PartitionMetadataReader tables) {
  /** A few milliseconds of MRC time. With the longest names, the reply still fits a message. */
  static final int PAGE_ENTRIES = 1_024;

  DirectoryUsagePage sum(long directory, long afterCookie) {
    List<Dentry> entries = tables.list(directory, Math.max(0, afterCookie), PAGE_ENTRIES);
    long files = 0;
    Map<OsdId, Long> sizes = new HashMap<>();
    List<DirectoryUsagePage.Entry> subdirectories = new ArrayList<>();
    List<DirectoryUsagePage.Entry> unsummed = new ArrayList<>();
    for (Dentry entry : entries) {
      Optional<InodeRecord> found = tables.inode(entry.inode());
      if (found.filter(InodeRecord::isDirectory).isPresent()) {
        subdirectories.add(new DirectoryUsagePage.Entry(entry.name(), entry.inode()));
      } else if (found.filter(DirectoryUsageReader::isSummed).isEmpty()) {
        unsummed.add(new DirectoryUsagePage.Entry(entry.name(), entry.inode()));
      } else {
        files++;
        long bytes = found.get().attributes().sizeBytes();
        found.get().xlocs().ifPresent(x -> sizes.merge(x.osdOf(0).store(), bytes, Long::sum));
      }
    }
    return new DirectoryUsagePage(
        files,
        sizes.entrySet().stream()
            .map(e -> new DirectoryUsagePage.StoreBytes(e.getKey(), e.getValue()))
            .toList(),
        subdirectories,
        unsummed,
        entries.size() < PAGE_ENTRIES ? 0 : entries.getLast().cookie());
  }

  private static boolean isSummed(InodeRecord r) {
    return r.attributes().nlink() == 1
        && !DirectoryUsagePage.mayHaveLargeHoles(r.attributes().sizeBytes(), r.gaplessBytes());
  }
}
