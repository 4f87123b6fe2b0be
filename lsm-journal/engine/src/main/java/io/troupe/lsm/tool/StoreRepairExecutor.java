package io.troupe.lsm.tool;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableWriter;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.version.VersionEdit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Executes a repair plan in a crash-safe order: write and sync the new tables; quarantine the
 * replaced files and all manifests; record the losses; switch to a new manifest; remove the marker;
 * delete the replaced files. A crash leaves either the original store plus orphan tables, or the
 * repaired store.
 */
final class StoreRepairExecutor {

  /** The marker has a temporary file name, so opening the store deletes it. */
  private static final String MARKER_PREFIX = "repair-";

  private static final String MARKER_SUFFIX = ".tmp";
  private static final String CURRENT = "CURRENT";

  private final Disk disk;
  private final StoreRepairPlan plan;
  private final RepairSstableFactory tables;
  private final List<Loss> losses;
  private final Map<Long, Long> rewritten = new HashMap<>(); // original number to new number

  private StoreRepairExecutor(Disk disk, StoreRepairPlan plan) {
    this.disk = disk;
    this.plan = plan;
    this.tables = new RepairSstableFactory(disk, plan.firstFile());
    this.losses = new ArrayList<>(plan.losses());
  }

  /** Executes a plan. Returns all losses, including those discovered during execution. */
  static List<Loss> run(
      Disk disk, StoreRepairPlan plan, QuarantineDirectoryFactory quarantineDirectoryFactory)
      throws IOException {
    return new StoreRepairExecutor(disk, plan).run(quarantineDirectoryFactory);
  }

  /**
   * Returns the first table or manifest number of an interrupted repair, or {@code Long.MAX_VALUE}
   * if there is none.
   */
  static long firstUnfinishedFile(Disk disk) throws IOException {
    long first = Long.MAX_VALUE;
    for (String name : disk.list()) {
      if (name.startsWith(MARKER_PREFIX) && name.endsWith(MARKER_SUFFIX)) {
        String digits =
            name.substring(MARKER_PREFIX.length(), name.length() - MARKER_SUFFIX.length());
        if (digits.matches("[0-9a-f]{16}")) {
          first = Math.min(first, Long.parseUnsignedLong(digits, 16));
        }
      }
    }
    Optional<Long> current = ManifestLog.currentNumber(disk);
    boolean finished = current.isPresent() && current.get() >= first; // only its marker remains
    return finished ? Long.MAX_VALUE : first;
  }

  private List<Loss> run(QuarantineDirectoryFactory quarantineDirectoryFactory) throws IOException {
    Disk quarantineDisk = quarantineDirectoryFactory.create();
    String marker = MARKER_PREFIX + String.format("%016x", plan.firstFile()) + MARKER_SUFFIX;
    if (!disk.list().contains(marker)) {
      // it exists if an earlier repair crashed before its first table
      try (DiskFile file = disk.create(marker)) {
        file.force();
      }
    }
    disk.sync();
    LsmTreeVersion version;
    try {
      version = buildVersion();
    } catch (NoSpaceException e) {
      tables.abandon();
      disk.sync(); // without the marker, a partial table would look corrupt
      disk.delete(marker);
      throw e;
    }
    long manifest = tables.nextFileNumber();
    version = version.apply(new VersionEdit(List.of(), List.of(), List.of(), 0, 0, manifest + 1));
    disk.sync();
    Set<String> existing = new TreeSet<>(disk.list());
    Set<String> keep = new TreeSet<>(plan.replaced());
    for (long number : ManifestLog.numbers(disk)) {
      keep.add(ManifestLog.fileName(number));
    }
    keep.add(CURRENT);
    keep.add(Losses.FILE);
    keep.retainAll(existing);
    new RepairFileQuarantine(disk, quarantineDisk).preserve(keep);
    recordLosses(version);
    ManifestLog.create(disk, version, manifest).close();
    for (String name : existing) {
      if (name.startsWith(MARKER_PREFIX) && name.endsWith(MARKER_SUFFIX)) {
        disk.delete(name);
      }
    }
    disk.sync(); // remove the marker first: it disowns the new tables, soon the only copy
    for (String name : plan.replaced()) {
      disk.delete(name);
    }
    disk.sync();
    return losses;
  }

  /**
   * Records the losses before the repaired store can be opened. After a crash in between, the next
   * repair finds the same losses and does not duplicate them.
   */
  private void recordLosses(LsmTreeVersion version) throws IOException {
    List<Loss> all = new ArrayList<>();
    losses.forEach(loss -> all.add(loss.withCurrentIndexName(version)));
    plan.notes().forEach(note -> all.add(Loss.of(CURRENT, 0, note)));
    Losses known = losses.contains(Losses.unreadable()) ? Losses.none(disk) : Losses.load(disk);
    known.add(all);
  }

  private LsmTreeVersion buildVersion() throws IOException {
    List<VersionEdit.Added> added = new ArrayList<>();
    List<Long> temporary = new ArrayList<>();
    for (StoreRepairPlan.Rewrite rewrite : plan.rewrites()) {
      try (SstableWriter writer = tables.createWriter(rewrite.index())) {
        SstableMetadata meta = SalvagedEntryCollector.write(disk, rewrite.number(), writer);
        rewritten.put(rewrite.number(), meta.number());
        if (rewrite.level() < 0) {
          temporary.add(meta.number());
        } else {
          added.add(new VersionEdit.Added(rewrite.level(), meta));
        }
      }
    }
    for (StoreRepairPlan.Merge merge : plan.merges()) {
      merge(merge, added);
    }
    for (long number : temporary) {
      disk.delete(SstableFormat.fileName(number));
    }
    LsmTreeVersion version =
        plan.base().apply(new VersionEdit(List.of(), added, List.of(), 0, 0, 0));
    if (plan.log().isPresent()) {
      version = WalToTableConverter.write(disk, plan.log().get(), tables, version);
      long last =
          Math.max(
              plan.log().get().frames().end(),
              version.all().stream().mapToLong(SstableMetadata::highestSequence).max().orElse(0));
      version =
          version.apply(
              new VersionEdit(List.of(), List.of(), List.of(), last, plan.nextSegment(), 0));
    }
    return version;
  }

  private void merge(StoreRepairPlan.Merge merge, List<VersionEdit.Added> added)
      throws IOException {
    List<Long> needed = new ArrayList<>(merge.tables());
    try (var merging = new RepairSstableMerger(disk)) {
      SupersededSstableFinder.Result superseded = merging.findSuperseded(needed, rewritten);
      needed.removeAll(superseded.unneeded());
      if (superseded.ambiguous()) {
        losses.add(
            Loss.of(
                    CURRENT,
                    0,
                    "parts of both the inputs and the outputs of a compaction remain: deleted"
                        + " keys may reappear, and counters may be wrong")
                .withIndex(merge.index(), plan.base())
                .withKeyRange(Optional.empty(), Optional.empty()));
      }
      List<Long> numbers = RepairSstableMerger.currentNumbers(needed, rewritten);
      for (SstableMetadata table : merging.write(numbers, merge.index(), tables)) {
        added.add(new VersionEdit.Added(LsmTreeVersion.LEVELS - 1, table));
      }
    }
  }
}
