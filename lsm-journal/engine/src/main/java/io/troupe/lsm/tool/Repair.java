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
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Repairs a corrupt store so that it opens again. It keeps all verifiable data, without duplicates
 * and with the newest versions on top. Losses are reported, and recorded for {@link
 * io.troupe.lsm.Store#losses}. Replaced files are kept in the subdirectory {@code quarantine-<n>}.
 *
 * <p>A crash leaves the store either unchanged or repaired; run the repair again afterwards.
 */
public final class Repair {

  private static final String MARKER = "INCOMPLETE";

  private static final int MAX_ROUNDS = 3;

  private Repair() {}

  /**
   * Repairs the store in a directory.
   *
   * @param dryRun only reports the plan
   * @param names replacements for lost index names, by id
   * @throws IOException if the store is open, if it cannot be repaired (the message says why, and
   *     the attempt loses nothing), or on an I/O error
   */
  public static RepairReport run(Path directory, boolean dryRun, Map<Integer, String> names)
      throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new NoSuchFileException(directory.toString(), null, "there is no such directory");
    }
    Disk disk = dryRun ? LocalDirectoryDisk.readOnly(directory) : LocalDirectoryDisk.in(directory);
    Closeable lock = disk.lock();
    try (lock) {
      return run(disk, dryRun, names, () -> createQuarantineDirectory(directory));
    }
  }

  private static Disk createQuarantineDirectory(Path directory) throws IOException {
    for (int number = 1; ; number++) {
      Path quarantine = directory.resolve("quarantine-" + number);
      if (!Files.exists(quarantine)) {
        return LocalDirectoryDisk.in(quarantine);
      }
    }
  }

  /** Like {@link #run(Path, boolean, Map)}, on an already locked disk. */
  static RepairReport run(
      Disk disk,
      boolean dryRun,
      Map<Integer, String> names,
      QuarantineDirectoryFactory quarantineFactory)
      throws IOException {
    if (disk.list().contains(MARKER)) {
      throw new IOException(
          "the directory holds a copy of a store that was not finished (file "
              + MARKER
              + "): make the copy again");
    }
    List<Loss> losses = new ArrayList<>();
    List<String> steps = new ArrayList<>();
    List<String> notes = new ArrayList<>();
    // Several rounds, because a manifest can be checked against the log only once it is current.
    for (int round = 0; round < MAX_ROUNDS; round++) {
      List<Finding> findings = new ArrayList<>();
      if (Verify.run(disk, findings::add) == 0) {
        return new RepairReport(
            steps.isEmpty() ? RepairReport.Outcome.WHOLE : RepairReport.Outcome.REPAIRED,
            losses,
            steps,
            notes);
      }
      RepairFormatVersionCheck.rejectOtherVersion(disk.list(), findings);
      Set<String> broken =
          findings.stream().filter(Finding::broken).map(Finding::file).collect(Collectors.toSet());
      StoreRepairPlan plan = plan(disk, broken, names);
      if (broken.contains(WalCleanCloseMarker.FILE)) {
        plan = plan.withReplacedFile(WalCleanCloseMarker.FILE);
      }
      if (broken.contains(Losses.FILE)) {
        plan = plan.withLoss(Losses.unreadable());
      }
      steps.addAll(plan.steps());
      steps.add("write a manifest");
      if (dryRun) {
        return new RepairReport(RepairReport.Outcome.PLANNED, plan.losses(), steps, plan.notes());
      }
      losses.addAll(StoreRepairExecutor.run(disk, plan, quarantineFactory));
      notes.addAll(plan.notes());
    }
    throw new IOException(
        "the store still fails verification after the repair; the original files are preserved");
  }

  private static StoreRepairPlan plan(Disk disk, Set<String> broken, Map<Integer, String> names)
      throws IOException {
    Optional<LsmTreeVersion> version = current(disk);
    if (version.isPresent() && !isIncomplete(disk, version.get())) {
      return StoreRepairPlanner.plan(disk, version.get(), broken);
    }
    if (version.isPresent()) {
      return ManifestRebuildPlanner.plan(
          disk, broken, StoreRepairExecutor.firstUnfinishedFile(disk), names);
    }
    // The current manifest lacks at least one edit, so it and all older ones are unusable.
    long above = 0;
    Optional<String> current = ManifestLog.currentFile(disk);
    for (long number : ManifestLog.numbers(disk)) {
      if (current.isPresent() && ManifestLog.fileName(number).compareTo(current.get()) <= 0) {
        above = number;
      }
    }
    // Also ignore the manifest of an interrupted repair, which has no record of the losses.
    long below = StoreRepairExecutor.firstUnfinishedFile(disk);
    Optional<LsmTreeVersion> unnamed = StoreRepairPlanner.findFallbackVersion(disk, above, below);
    if (unnamed.isPresent()) {
      return StoreRepairPlanner.plan(disk, unnamed.get(), broken);
    }
    if (disk.list().stream().noneMatch(name -> name.endsWith(".sst"))
        && WalReplay.segments(disk).isEmpty()) {
      throw new IOException("there is no store in the directory");
    }
    return ManifestRebuildPlanner.plan(disk, broken, below, names);
  }

  /**
   * Whether the manifest lost its last edits although it looks like a torn tail. The sign is that
   * tables or log segments have been replaced by tables that it does not reference.
   */
  private static boolean isIncomplete(Disk disk, LsmTreeVersion version) throws IOException {
    long unfinished = StoreRepairExecutor.firstUnfinishedFile(disk);
    List<Long> needed =
        WalReplay.segments(disk).stream().filter(segment -> segment >= version.walFrom()).toList();
    Set<Long> tables =
        disk.list().stream()
            .map(SstableFormat::number)
            .flatMap(Optional::stream)
            .filter(number -> number < unfinished)
            .collect(Collectors.toSet());
    Set<Long> named =
        version.all().stream().map(SstableMetadata::number).collect(Collectors.toSet());
    boolean missing =
        !tables.containsAll(named) || (!needed.isEmpty() && needed.getFirst() > version.walFrom());
    return missing && !named.containsAll(tables);
  }

  private static Optional<LsmTreeVersion> current(Disk disk) throws IOException {
    try {
      return ManifestLog.load(disk);
    } catch (CorruptionException | IllegalStateException e) {
      return Optional.empty(); // verification has already reported this
    }
  }
}
