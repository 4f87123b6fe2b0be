package io.troupe.lsm.tool;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.wal.WalCleanCloseMarker;
import io.troupe.lsm.wal.WalReplay;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Reads every byte of a store and reports all problems: bad checksums, misordered entries,
 * overlapping tables in a level, mismatches with the manifest, filters that miss keys, gaps in the
 * log and stray files. Writes nothing.
 */
public final class Verify {

  private static final String MARKER = "INCOMPLETE";
  private static final Set<String> KNOWN_FILES =
      Set.of("CURRENT", "reserve", Losses.FILE, WalCleanCloseMarker.FILE);
  private static final Pattern QUARANTINE = Pattern.compile("quarantine-[0-9]+");

  private Verify() {}

  /**
   * Verifies the store in a directory.
   *
   * @param found receives each finding immediately
   * @return the number of errors, excluding notes
   * @throws IOException if a process has the store open, or on an I/O error
   */
  public static int run(Path directory, Consumer<Finding> found) throws IOException {
    Disk disk = LocalDirectoryDisk.readOnly(directory);
    Closeable lock = disk.lock();
    try (lock) {
      return run(disk, found);
    }
  }

  static int run(Disk disk, Consumer<Finding> found) throws IOException {
    List<Finding> broken = new ArrayList<>();
    Consumer<Finding> all =
        finding -> {
          if (finding.broken()) {
            broken.add(finding);
          }
          found.accept(finding);
        };
    Optional<LsmTreeVersion> version = version(disk, all);
    if (version.isPresent()) {
      checkTables(disk, version.get(), all);
    } else {
      checkTablesWithoutManifest(disk, all);
    }
    // Without a manifest it is not known which part of the log is needed.
    List<Long> segments = WalReplay.segments(disk);
    long from =
        version.map(LsmTreeVersion::walFrom).orElse(segments.isEmpty() ? 1L : segments.getFirst());
    long flushed = version.map(LsmTreeVersion::flushedSequence).orElse(Long.MAX_VALUE - 1);
    long last = WalVerifier.run(disk, from, flushed, all);
    version.ifPresent(known -> checkSequences(known, last, all));
    checkLogEnd(disk, version, last, all);
    checkLossFile(disk, all);
    checkStrayFiles(disk, all);
    return broken.size();
  }

  private static Optional<LsmTreeVersion> version(Disk disk, Consumer<Finding> found)
      throws IOException {
    try {
      Optional<LsmTreeVersion> version = ManifestLog.load(disk);
      if (version.isEmpty()) {
        found.accept(new Finding(true, "CURRENT", 0, "the file is missing"));
      }
      ManifestLog.tornTail(disk)
          .ifPresent(
              torn ->
                  found.accept(
                      new Finding(
                          false,
                          torn.file(),
                          torn.offset(),
                          "the manifest ends with an incomplete or corrupt edit")));
      return version;
    } catch (CorruptionException e) {
      found.accept(Finding.broken(e));
    } catch (IllegalStateException e) {
      found.accept(
          new Finding(true, "CURRENT", 0, "the manifest is inconsistent: " + e.getMessage()));
    }
    return Optional.empty();
  }

  private static void checkTables(Disk disk, LsmTreeVersion version, Consumer<Finding> found)
      throws IOException {
    Set<String> existing = Set.copyOf(disk.list());
    Set<Long> known = new HashSet<>();
    for (SstableMetadata table : version.all()) {
      known.add(table.number());
      if (existing.contains(SstableFormat.fileName(table.number()))) {
        SstableVerifier.run(disk, table, found);
      } else {
        found.accept(
            new Finding(true, SstableFormat.fileName(table.number()), 0, "the table is missing"));
      }
    }
    for (String name : existing) {
      Optional<Long> number = SstableFormat.number(name);
      if (number.isPresent() && !known.contains(number.get())) {
        found.accept(new Finding(false, name, 0, "the table is not listed in the manifest"));
      }
    }
  }

  private static void checkTablesWithoutManifest(Disk disk, Consumer<Finding> found)
      throws IOException {
    for (String name : disk.list()) {
      Optional<Long> number = SstableFormat.number(name);
      if (number.isPresent()) {
        SstableVerifier.run(disk, number.get(), found);
      }
    }
  }

  private static void checkSequences(LsmTreeVersion version, long last, Consumer<Finding> found) {
    for (SstableMetadata table : version.all()) {
      if (table.highestSequence() > last) {
        found.accept(
            new Finding(
                true,
                SstableFormat.fileName(table.number()),
                0,
                "the table has sequence number "
                    + table.highestSequence()
                    + ", but the store's last one is "
                    + last));
      }
    }
  }

  private static void checkLogEnd(
      Disk disk, Optional<LsmTreeVersion> version, long last, Consumer<Finding> found)
      throws IOException {
    try {
      long known = WalCleanCloseMarker.read(disk);
      if (version.isPresent() && last < known) {
        List<Long> segments = WalReplay.segments(disk);
        long newest = segments.isEmpty() ? version.get().walFrom() : segments.getLast();
        found.accept(
            new Finding(
                true, WalReplay.fileName(newest), 0, WalCleanCloseMarker.missing(last, known)));
      }
    } catch (CorruptionException e) {
      found.accept(Finding.broken(e));
    }
  }

  private static void checkLossFile(Disk disk, Consumer<Finding> found) throws IOException {
    try {
      Losses.load(disk);
    } catch (CorruptionException e) {
      found.accept(Finding.broken(e));
    }
  }

  private static void checkStrayFiles(Disk disk, Consumer<Finding> found) throws IOException {
    Optional<String> current = ManifestLog.currentFile(disk);
    Set<String> segments = new HashSet<>();
    for (long segment : WalReplay.segments(disk)) {
      segments.add(WalReplay.fileName(segment));
    }
    for (String name : disk.list()) {
      if (name.equals(MARKER)) {
        found.accept(new Finding(true, name, 0, "a copy of a store that was not finished"));
      } else if (name.endsWith(".tmp")) {
        found.accept(
            new Finding(
                false,
                name,
                0,
                "a temporary file, which is reused or deleted when the store next opens"));
      } else if (ManifestLog.isManifest(name)) {
        if (current.isPresent() && !current.get().equals(name)) {
          found.accept(new Finding(false, name, 0, "a manifest that is not the current one"));
        }
      } else if (SstableFormat.number(name).isEmpty()
          && !segments.contains(name)
          && !KNOWN_FILES.contains(name)
          && !QUARANTINE.matcher(name).matches()) {
        found.accept(new Finding(false, name, 0, "the file does not belong to an LSM store"));
      }
    }
  }
}
