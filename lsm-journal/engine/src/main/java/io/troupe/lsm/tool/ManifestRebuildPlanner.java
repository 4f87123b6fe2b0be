package io.troupe.lsm.tool;

import io.troupe.lsm.Index;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableVerifyingScan;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SalvagedManifestState;
import io.troupe.lsm.version.SstableKeyRange;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.version.VersionEdit;
import io.troupe.lsm.wal.WalReplay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;

/**
 * Plans the repair of a store without a usable manifest. It uses each table's index id and sequence
 * numbers, the log, and any intact manifest edits. Overlapping tables are merged; the others are
 * kept unchanged.
 */
final class ManifestRebuildPlanner {

  /** Only a manifest records which tables existed and which are live. */
  static final String NO_MANIFEST_NOTE =
      "no manifest: missing tables cannot be identified, and keys that a recent compaction"
          + " removed may reappear";

  private static final int LAST_LEVEL = LsmTreeVersion.LEVELS - 1;

  private final Disk disk;
  private final SalvagedManifestState remains;
  private final Map<Integer, String> names;
  private final Map<Integer, List<SstableMetadata>> found = new HashMap<>(); // by index
  private final Set<Long> broken = new HashSet<>(); // the corrupt ones among them
  private final List<Loss> losses = new ArrayList<>();
  private final List<String> steps = new ArrayList<>();
  private final Set<String> replaced = new TreeSet<>();

  private ManifestRebuildPlanner(
      Disk disk, SalvagedManifestState remains, Map<Integer, String> names) {
    this.disk = disk;
    this.remains = remains;
    this.names = new HashMap<>(names);
  }

  /**
   * Computes the plan.
   *
   * @param bad the corrupt files
   * @param unfinished the first file number written by an interrupted repair
   * @param names index names supplied by the operator, by id
   */
  static StoreRepairPlan plan(
      Disk disk, Set<String> bad, long unfinished, Map<Integer, String> names) throws IOException {
    return new ManifestRebuildPlanner(disk, SalvagedManifestState.read(disk, unfinished), names)
        .plan(bad, unfinished);
  }

  private StoreRepairPlan plan(Set<String> bad, long unfinished) throws IOException {
    List<SstableMetadata> lostMetas = new ArrayList<>();
    for (String name : disk.list()) {
      Optional<Long> number = SstableFormat.number(name);
      if (number.isEmpty()) {
        continue;
      }
      if (number.get() >= unfinished || remains.gone().contains(number.get())) {
        replaced.add(name);
        steps.add("quarantine " + name + ": the table was superseded or never finished");
      } else if (bad.contains(name)) {
        salvageTable(name, number.get());
      } else {
        SstableVerifyingScan.scan(disk, number.get(), IGNORING_VISITOR).ifPresent(this::addTable);
      }
    }
    Set<String> existing = Set.copyOf(disk.list());
    for (SstableMetadata table : remains.tables().values()) {
      if (!existing.contains(SstableFormat.fileName(table.number()))) {
        lostMetas.add(table);
      }
    }
    long inTables = remains.flushedSequence();
    Map<Integer, Long> byIndex = new HashMap<>();
    for (Map.Entry<Integer, List<SstableMetadata>> index : found.entrySet()) {
      long highest =
          index.getValue().stream().mapToLong(SstableMetadata::highestSequence).max().orElse(0);
      byIndex.put(index.getKey(), highest);
      inTables = Math.max(inTables, highest);
    }
    DamagedWalReader.ScanResult log = DamagedWalReader.analyze(disk, 0, inTables);
    LsmTreeVersion named = LsmTreeVersion.empty().apply(edit(indices(log.names()), List.of()));
    for (SstableMetadata table : lostMetas) {
      losses.add(
          Loss.of(
                  SstableFormat.fileName(table.number()),
                  0,
                  "the table is missing; its data is lost unless a compaction had replaced it")
              .withIndex(table.index(), named)
              .withKeyRange(Optional.of(table.smallest()), Optional.of(table.largest()))
              .withSequenceRange(table.lowestSequence(), table.highestSequence()));
    }
    losses.addAll(StoreRepairPlanner.losses(log));
    List<VersionEdit.Added> retained = new ArrayList<>();
    List<StoreRepairPlan.Rewrite> rewrites = new ArrayList<>();
    List<StoreRepairPlan.Merge> merges = new ArrayList<>();
    found.forEach((index, tables) -> planMerges(index, tables, retained, rewrites, merges));
    for (long segment : WalReplay.segments(disk)) {
      replaced.add(WalReplay.fileName(segment));
    }
    steps.add("write " + log.plan().used().size() + " frames of the log as tables");
    List<Long> segments = WalReplay.segments(disk);
    return new StoreRepairPlan(
        named.apply(edit(List.of(), retained)),
        rewrites,
        merges,
        Optional.of(new StoreRepairPlan.LogConversion(log.plan(), byIndex, 0)),
        replaced,
        StoreRepairPlanner.firstFile(disk, remains.nextFile()),
        segments.isEmpty() ? 1 : segments.getLast() + 1,
        losses.stream()
            .map(loss -> loss.index() < 0 ? loss : loss.withIndex(loss.index(), named))
            .toList(),
        steps,
        List.of(NO_MANIFEST_NOTE));
  }

  private static VersionEdit edit(List<Index> indices, List<VersionEdit.Added> tables) {
    return new VersionEdit(indices, tables, List.of(), 0, 0, 0);
  }

  private void addTable(SstableMetadata table) {
    found.computeIfAbsent(table.index(), index -> new ArrayList<>()).add(table);
  }

  private void salvageTable(String name, long number) throws IOException {
    replaced.add(name);
    SalvagedEntryCollector.Summary table = SalvagedEntryCollector.inspect(disk, number);
    Optional<SstableMetadata> recorded = Optional.ofNullable(remains.tables().get(number));
    OptionalInt index =
        table.index().isPresent()
            ? table.index()
            : recorded.map(meta -> OptionalInt.of(meta.index())).orElse(OptionalInt.empty());
    if (index.isEmpty() || table.meta().isEmpty()) {
      losses.add(
          Loss.of(
                  name,
                  0,
                  table.meta().isEmpty()
                      ? "the whole table is unreadable"
                      : "the table is too damaged to determine which index it belongs to")
              .withSequenceRange(
                  table.meta().map(SstableMetadata::lowestSequence).orElse(0L),
                  table.meta().map(SstableMetadata::highestSequence).orElse(0L)));
      return;
    }
    for (Loss loss : table.losses()) {
      losses.add(
          loss.withIndex(index.getAsInt(), LsmTreeVersion.empty())
              .withKeyRange(
                  loss.from().or(() -> recorded.map(SstableMetadata::smallest)),
                  loss.through().or(() -> recorded.map(SstableMetadata::largest))));
    }
    broken.add(number);
    SstableMetadata meta = table.meta().get();
    addTable(
        new SstableMetadata(
            number,
            index.getAsInt(),
            meta.bytes(),
            meta.entries(),
            meta.tombstones(),
            meta.ranges(),
            meta.lowestSequence(),
            meta.highestSequence(),
            meta.smallest(),
            meta.largest(),
            meta.openEnd()));
  }

  /**
   * Names the indices. The operator's names take precedence over the log's, and those over a
   * manifest's.
   */
  private List<Index> indices(Map<Integer, String> inLog) {
    Map<Integer, String> all = new HashMap<>(remains.indices());
    all.putAll(inLog);
    all.putAll(names);
    for (int index : found.keySet()) {
      if (!all.containsKey(index)) {
        all.put(index, "index-" + index);
        losses.add(
            Loss.of(
                "CURRENT",
                0,
                "the name of the index with id "
                    + index
                    + ", which is called index-"
                    + index
                    + " unless one is given"));
      }
    }
    return all.entrySet().stream()
        .map(entry -> new Index(entry.getValue(), entry.getKey()))
        .sorted(Comparator.comparingInt(Index::id))
        .toList();
  }

  /** Plans a merge for each group of directly or transitively overlapping tables. */
  private void planMerges(
      int index,
      List<SstableMetadata> tables,
      List<VersionEdit.Added> retained,
      List<StoreRepairPlan.Rewrite> rewrites,
      List<StoreRepairPlan.Merge> merges) {
    tables.sort(Comparator.comparing(SstableMetadata::smallest, Arrays::compareUnsigned));
    int from = 0;
    while (from < tables.size()) {
      SstableKeyRange span = tables.get(from).span();
      int to = from + 1;
      while (to < tables.size() && span.overlaps(tables.get(to).span())) {
        span = span.with(tables.get(to).span());
        to++;
      }
      List<SstableMetadata> overlapping = tables.subList(from, to);
      boolean isDisjoint = overlapping.size() == 1;
      for (SstableMetadata table : overlapping) {
        if (broken.contains(table.number())) {
          rewrites.add(
              new StoreRepairPlan.Rewrite(table.number(), index, isDisjoint ? LAST_LEVEL : -1));
        } else if (isDisjoint) {
          retained.add(new VersionEdit.Added(LAST_LEVEL, table));
        } else {
          replaced.add(SstableFormat.fileName(table.number()));
        }
      }
      if (!isDisjoint) {
        merges.add(
            new StoreRepairPlan.Merge(
                index, overlapping.stream().map(SstableMetadata::number).toList()));
        steps.add("merge " + overlapping.size() + " tables of index " + index);
      }
      from = to;
    }
  }

  private static final SstableVerifyingScan.Visitor IGNORING_VISITOR = (offset, what) -> {};
}
