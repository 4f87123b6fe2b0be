package io.troupe.lsm.tool;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.Index;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.version.VersionEdit;
import io.troupe.lsm.wal.WalReplay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Assesses the damage to a store whose manifest is readable, and plans its repair. */
final class StoreRepairPlanner {

  private final Disk disk;
  private final LsmTreeVersion version;
  private final Set<String> existingFiles;
  private final List<VersionEdit.Added> retained = new ArrayList<>();
  private final List<StoreRepairPlan.Rewrite> rewrites = new ArrayList<>();
  private final List<Loss> losses = new ArrayList<>();
  private final List<String> steps = new ArrayList<>();
  private final Set<String> replaced = new TreeSet<>();
  private final List<Index> indices = new ArrayList<>();

  private StoreRepairPlanner(Disk disk, LsmTreeVersion version) throws IOException {
    this.disk = disk;
    this.version = version;
    this.existingFiles = Set.copyOf(disk.list());
    this.indices.addAll(version.indices());
  }

  /**
   * Computes the plan.
   *
   * @param broken the corrupt files
   */
  static StoreRepairPlan plan(Disk disk, LsmTreeVersion version, Set<String> broken)
      throws IOException {
    return new StoreRepairPlanner(disk, version).plan(broken);
  }

  private StoreRepairPlan plan(Set<String> broken) throws IOException {
    for (int index = 0; index < version.indexCount(); index++) {
      for (int level = 0; level < LsmTreeVersion.LEVELS; level++) {
        for (SstableMetadata table : version.level(index, level)) {
          String name = SstableFormat.fileName(table.number());
          if (!existingFiles.contains(name)) {
            dropMissingTable(name, table);
          } else if (broken.contains(name)) {
            rewrite(name, table, level);
          } else {
            retained.add(new VersionEdit.Added(level, table));
          }
        }
      }
    }
    boolean logIsBroken = isLogBroken(broken);
    Optional<StoreRepairPlan.LogConversion> log =
        logIsBroken ? Optional.of(log()) : Optional.empty();
    List<Long> segments = WalReplay.segments(disk);
    long nextSegment = Math.max(version.walFrom(), segments.isEmpty() ? 1 : segments.getLast() + 1);
    return new StoreRepairPlan(
        LsmTreeVersion.empty()
            .apply(
                new VersionEdit(
                    indices,
                    retained,
                    List.of(),
                    version.flushedSequence(),
                    version.walFrom(),
                    version.nextFile())),
        rewrites,
        List.of(),
        log,
        replaced,
        firstFile(disk, version.nextFile()),
        nextSegment,
        losses,
        steps,
        List.of());
  }

  /** A number above those of all files. */
  static long firstFile(Disk disk, long known) throws IOException {
    long highest = Math.max(known - 1, ManifestLog.highestNumber(disk));
    for (String name : disk.list()) {
      highest = Math.max(highest, SstableFormat.number(name).orElse(0L));
    }
    return highest + 1;
  }

  private void dropMissingTable(String name, SstableMetadata table) {
    losses.add(
        Loss.of(
                name,
                0,
                "the table is missing; older versions of its keys, and keys that it deleted,"
                    + " may reappear")
            .withIndex(table.index(), version)
            .withKeyRange(Optional.of(table.smallest()), Optional.of(table.largest()))
            .withSequenceRange(table.lowestSequence(), table.highestSequence()));
    steps.add("drop " + name + ", which is missing");
  }

  private void rewrite(String name, SstableMetadata table, int level) throws IOException {
    SalvagedEntryCollector.Summary summary = SalvagedEntryCollector.inspect(disk, table.number());
    losses.addAll(narrowToTable(summary.losses(), table, version));
    replaced.add(name);
    if (summary.meta().isPresent()) {
      steps.add(
          "write "
              + name
              + " again, keeping "
              + summary.meta().get().entries()
              + " entries and "
              + summary.meta().get().ranges()
              + " range tombstones out of "
              + table.entries()
              + " and "
              + table.ranges());
      rewrites.add(new StoreRepairPlan.Rewrite(table.number(), table.index(), level));
    } else {
      steps.add("drop " + name + ", which is entirely unreadable");
    }
  }

  /** Narrows a table's losses to the index, keys and sequence numbers in its manifest entry. */
  static List<Loss> narrowToTable(
      List<Loss> losses, SstableMetadata table, LsmTreeVersion version) {
    return losses.stream()
        .filter(
            loss -> table.ranges() > 0 || !loss.what().equals(SalvagedEntryCollector.RANGES_LOST))
        .map(
            loss ->
                loss.withIndex(table.index(), version)
                    .withKeyRange(
                        loss.from().or(() -> Optional.of(table.smallest())),
                        loss.through().or(() -> Optional.of(table.largest())))
                    .withSequenceRange(table.lowestSequence(), table.highestSequence()))
        .toList();
  }

  private boolean isLogBroken(Set<String> broken) {
    long highest =
        version.all().stream().mapToLong(SstableMetadata::highestSequence).max().orElse(0);
    return highest > version.flushedSequence()
        || broken.stream().anyMatch(name -> name.endsWith(".log"));
  }

  private StoreRepairPlan.LogConversion log() throws IOException {
    DamagedWalReader.ScanResult scanResult =
        DamagedWalReader.analyze(disk, version.walFrom(), version.flushedSequence());
    losses.addAll(losses(scanResult));
    indices.addAll(declared(version, scanResult.names()));
    steps.add(
        "write "
            + scanResult.plan().used().size()
            + " frames of the log as tables, and end the log");
    for (long segment : WalReplay.segments(disk)) {
      if (segment >= version.walFrom()) {
        replaced.add(WalReplay.fileName(segment));
      }
    }
    return new StoreRepairPlan.LogConversion(
        scanResult.plan(), Map.of(), version.flushedSequence());
  }

  /** Returns the losses in a damaged log. */
  static List<Loss> losses(DamagedWalReader.ScanResult scanResult) {
    List<Loss> losses = new ArrayList<>();
    for (WalSalvagePlan.Gap gap : scanResult.plan().gaps()) {
      losses.add(
          Loss.of(
                  WalReplay.fileName(gap.segment()),
                  gap.offset(),
                  "batches of the write-ahead log are lost; their keys keep their previous values")
              .withSequenceRange(gap.from(), gap.through()));
    }
    for (long segment : scanResult.unreadable()) {
      losses.add(
          Loss.of(
                  WalReplay.fileName(segment),
                  0,
                  "the log segment's header is corrupt: any of its batches that no other loss"
                      + " lists were the newest in the store")
              .withSequenceRange(scanResult.plan().end() + 1, Long.MAX_VALUE));
    }
    return losses;
  }

  /** Returns the indices that the log declares and the version lacks. */
  static List<Index> declared(LsmTreeVersion version, Map<Integer, String> names) {
    return names.entrySet().stream()
        .filter(name -> version.indices().stream().noneMatch(known -> known.id() == name.getKey()))
        .map(name -> new Index(name.getValue(), name.getKey()))
        .toList();
  }

  /**
   * Loads the newest intact manifest that CURRENT does not reference.
   *
   * @param above exclusive lower bound on the manifest number
   * @param below exclusive upper bound on the manifest number
   * @return empty if no such manifest has all its tables
   */
  static Optional<LsmTreeVersion> findFallbackVersion(Disk disk, long above, long below)
      throws IOException {
    Set<String> existingFiles = Set.copyOf(disk.list());
    for (long number : ManifestLog.numbers(disk).reversed()) {
      if (number <= above || number >= below) {
        continue;
      }
      Optional<LsmTreeVersion> version = tryLoadManifest(disk, number);
      if (version.isPresent()
          && version.get().all().stream()
              .allMatch(table -> existingFiles.contains(SstableFormat.fileName(table.number())))) {
        return version;
      }
    }
    return Optional.empty();
  }

  private static Optional<LsmTreeVersion> tryLoadManifest(Disk disk, long number)
      throws IOException {
    try {
      return Optional.of(ManifestLog.load(disk, number));
    } catch (CorruptionException | IllegalStateException e) {
      return Optional.empty(); // an older manifest may be intact
    }
  }
}
