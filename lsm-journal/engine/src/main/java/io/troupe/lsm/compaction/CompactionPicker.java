package io.troupe.lsm.compaction;

import io.troupe.lsm.compaction.CompactionPlan.Kind;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableKeyRange;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Picks the next compaction of a version, in this order of priority. Pure.
 *
 * <ol>
 *   <li>Tables covered by range tombstones are dropped unread.
 *   <li>Level 0 is merged into the base level (see {@link LevelSizeTargets}) at {@link
 *       #LEVEL0_TRIGGER} tables; a table of mostly tombstones counts twice. Other levels are
 *       compacted when they exceed their target. The level furthest over its limit goes first.
 *   <li>Tables of mostly tombstones are compacted even if their level is not full, because scans
 *       must skip each tombstone. Bottommost ones are rewritten in place.
 * </ol>
 */
public final class CompactionPicker {

  /**
   * Number of level-0 tables that triggers compaction. Fewer would rewrite the base level too
   * often; more would slow reads.
   */
  public static final int LEVEL0_TRIGGER = 4;

  /** Maximum number of upper tables after adding neighbours that cause no extra overlap. */
  private static final int MAX_UPPER_TABLES = 8;

  /**
   * A table with at least this many entries per tombstone moves to the bottom without a rewrite.
   */
  private static final int ENTRIES_PER_TOMBSTONE = 10;

  /** Supplies the range tombstones in an index's tables. */
  public interface Ranges {
    FragmentedRangeTombstones of(int index) throws IOException;
  }

  /**
   * The picker's inputs other than the version.
   *
   * @param snapshots pinned sequence numbers, ascending
   * @param pressed whether the disk is nearly full, in which case every table with tombstones is
   *     compacted to free space
   * @param ranges queried only if tables have range tombstones
   */
  public record Circumstances(long[] snapshots, boolean pressed, Ranges ranges) {}

  private record LevelScore(int index, int level, double score) {}

  private final long batchBytes;
  private final long tableBytes;

  /**
   * Creates a picker.
   *
   * @param memtableBytes approximate size of a level-0 table
   * @param tableBytes target size of an output table
   */
  public CompactionPicker(long memtableBytes, long tableBytes) {
    this.batchBytes = LEVEL0_TRIGGER * memtableBytes;
    this.tableBytes = tableBytes;
  }

  /** Returns the most urgent compaction that can run now, if any. */
  public Optional<CompactionPlan> pick(
      LsmTreeVersion version, RunningCompactions busy, Circumstances circumstances)
      throws IOException {
    for (int index = 0; index < version.indexCount(); index++) {
      Optional<CompactionPlan> drop = pickCoveredTables(version, busy, index, circumstances);
      if (drop.isPresent()) {
        return drop;
      }
    }
    var waiting = new BitSet(); // indices whose level 0 is waiting for the base level
    for (LevelScore levelScore : scoreLevels(version, busy)) {
      if (waiting.get(levelScore.index())
          && levelScore.level() == base(version, levelScore.index())) {
        continue; // otherwise level 0 could starve
      }
      Optional<CompactionPlan> picked = pickForLevel(version, busy, levelScore);
      if (picked.isPresent()) {
        return picked;
      }
      if (levelScore.level() == 0) {
        waiting.set(levelScore.index());
      }
    }
    for (int index = 0; index < version.indexCount(); index++) {
      Optional<CompactionPlan> picked = pickByTombstones(version, busy, index, circumstances);
      if (picked.isPresent()) {
        return picked;
      }
    }
    return Optional.empty();
  }

  /** Estimates the bytes to compact until every level meets its target. */
  public long pendingBytes(LsmTreeVersion version) {
    long pending = 0;
    for (int index = 0; index < version.indexCount(); index++) {
      var targets = new LevelSizeTargets(version, index, batchBytes);
      List<SstableMetadata> level0 = version.level(index, 0);
      if (level0.size() >= LEVEL0_TRIGGER) {
        pending += version.bytes(index, 0);
        pending +=
            bytes(version.overlapping(index, targets.base(), SstableKeyRange.around(level0)));
      }
      for (int level = 1; level < LsmTreeVersion.LEVELS - 1; level++) {
        long bytes = version.bytes(index, level);
        long excess = bytes - targets.target(level);
        if (excess > 0) {
          double overlapRatio = (double) version.bytes(index, level + 1) / bytes;
          pending += (long) (excess * (1 + Math.min(overlapRatio, LevelSizeTargets.FANOUT)));
        }
      }
    }
    return pending;
  }

  /** Returns the tables that overlap a compaction, one level below its output. */
  public static List<SstableMetadata> grandparents(
      LsmTreeVersion version, CompactionPlan compaction) {
    int below = compaction.outputLevel() + 1;
    return below < LsmTreeVersion.LEVELS
        ? version.overlapping(compaction.index(), below, compaction.span())
        : List.of();
  }

  // ---- tables covered by range tombstones

  private static Optional<CompactionPlan> pickCoveredTables(
      LsmTreeVersion version, RunningCompactions busy, int index, Circumstances circumstances)
      throws IOException {
    boolean any = false;
    for (int level = 0; level < LsmTreeVersion.LEVELS; level++) {
      for (SstableMetadata table : version.level(index, level)) {
        any |= table.ranges() > 0;
      }
    }
    if (!any) {
      return Optional.empty();
    }
    FragmentedRangeTombstones ranges = circumstances.ranges().of(index);
    for (int level = 0; level < LsmTreeVersion.LEVELS; level++) {
      List<SstableMetadata> coveredTables = new ArrayList<>();
      for (SstableMetadata table : version.level(index, level)) {
        if (!busy.has(table)
            && ranges.cover(
                table.smallest(),
                table.largest(),
                !table.openEnd(),
                table.highestSequence(),
                firstSnapshotFrom(circumstances.snapshots(), table.lowestSequence()))) {
          coveredTables.add(table);
        }
      }
      if (!coveredTables.isEmpty()) {
        return Optional.of(
            new CompactionPlan(Kind.DROP, index, level, level, coveredTables, List.of()));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the oldest snapshot at or after {@code lowest}. A table can be dropped only if that
   * snapshot also sees the tombstone.
   */
  private static long firstSnapshotFrom(long[] snapshots, long lowest) {
    int at = Arrays.binarySearch(snapshots, lowest);
    at = at >= 0 ? at : -at - 1;
    return at < snapshots.length ? snapshots[at] : Long.MAX_VALUE;
  }

  // ---- levels that are too large

  private List<LevelScore> scoreLevels(LsmTreeVersion version, RunningCompactions busy) {
    List<LevelScore> due = new ArrayList<>();
    for (int index = 0; index < version.indexCount(); index++) {
      int level0 = 0;
      for (SstableMetadata table : version.level(index, 0)) {
        level0 += mostlyDeletes(table) ? 2 : 1;
      }
      if (level0 >= LEVEL0_TRIGGER) {
        due.add(new LevelScore(index, 0, (double) level0 / LEVEL0_TRIGGER));
      }
      var targets = new LevelSizeTargets(version, index, batchBytes);
      for (int level = 1; level < LsmTreeVersion.LEVELS - 1; level++) {
        long bytes = 0;
        for (SstableMetadata table : version.level(index, level)) {
          bytes += busy.has(table) ? 0 : table.bytes();
        }
        if (bytes > targets.target(level)) {
          due.add(new LevelScore(index, level, (double) bytes / targets.target(level)));
        }
      }
    }
    due.sort(Comparator.comparingDouble(LevelScore::score).reversed());
    return due;
  }

  private int base(LsmTreeVersion version, int index) {
    return new LevelSizeTargets(version, index, batchBytes).base();
  }

  private Optional<CompactionPlan> pickForLevel(
      LsmTreeVersion version, RunningCompactions busy, LevelScore levelScore) {
    return levelScore.level() == 0
        ? pickLevel0(version, busy, levelScore.index())
        : pickLeastOverlapping(version, busy, levelScore.index(), levelScore.level());
  }

  /**
   * Compacts all of level 0 into the base level, so that no newer table ends up below an older one.
   */
  private Optional<CompactionPlan> pickLevel0(
      LsmTreeVersion version, RunningCompactions busy, int index) {
    List<SstableMetadata> upper = version.level(index, 0);
    if (busy.hasAny(upper)) {
      return Optional.empty();
    }
    int base = base(version, index);
    List<SstableMetadata> lower = version.overlapping(index, base, SstableKeyRange.around(upper));
    if (lower.isEmpty() && disjoint(upper)) {
      return admissible(movedOrMerged(version, index, 0, base, upper), busy);
    }
    return admissible(new CompactionPlan(Kind.MERGE, index, 0, base, upper, lower), busy);
  }

  /**
   * Picks the table with the least overlap in the next level relative to its size. Tombstones
   * inflate that size, because they free space. Neighbours that add no overlap are included.
   */
  private Optional<CompactionPlan> pickLeastOverlapping(
      LsmTreeVersion version, RunningCompactions busy, int index, int level) {
    List<SstableMetadata> tables = version.level(index, level);
    int best = -1;
    double bestRatio = Double.MAX_VALUE;
    for (int i = 0; i < tables.size(); i++) {
      SstableMetadata table = tables.get(i);
      List<SstableMetadata> lower = version.overlapping(index, level + 1, table.span());
      if (busy.has(table) || busy.hasAny(lower)) {
        continue;
      }
      double deletes =
          (double) (table.tombstones() + table.ranges()) / Math.max(1, table.entries());
      double ratio = bytes(lower) / (table.bytes() * (1 + 2 * deletes));
      if (ratio < bestRatio) {
        bestRatio = ratio;
        best = i;
      }
    }
    return best < 0 ? Optional.empty() : expandInputs(version, busy, index, level, best);
  }

  private Optional<CompactionPlan> expandInputs(
      LsmTreeVersion version, RunningCompactions busy, int index, int level, int place) {
    List<SstableMetadata> tables = version.level(index, level);
    List<SstableMetadata> lower = version.overlapping(index, level + 1, tables.get(place).span());
    int from = place;
    int to = place + 1;
    while (to - from < MAX_UPPER_TABLES
        && to < tables.size()
        && hasSameOverlap(version, busy, index, level, tables.subList(from, to + 1), lower)) {
      to++;
    }
    while (to - from < MAX_UPPER_TABLES
        && from > 0
        && hasSameOverlap(version, busy, index, level, tables.subList(from - 1, to), lower)) {
      from--;
    }
    List<SstableMetadata> upper = tables.subList(from, to);
    return admissible(
        lower.isEmpty()
            ? movedOrMerged(version, index, level, level + 1, upper)
            : new CompactionPlan(Kind.MERGE, index, level, level + 1, upper, lower),
        busy);
  }

  /** Whether the expanded inputs are idle and overlap exactly the same lower tables. */
  private static boolean hasSameOverlap(
      LsmTreeVersion version,
      RunningCompactions busy,
      int index,
      int level,
      List<SstableMetadata> upper,
      List<SstableMetadata> lower) {
    return !busy.hasAny(upper)
        && version.overlapping(index, level + 1, SstableKeyRange.around(upper)).equals(lower);
  }

  // ---- tombstones

  private Optional<CompactionPlan> pickByTombstones(
      LsmTreeVersion version, RunningCompactions busy, int index, Circumstances circumstances) {
    boolean pressed = circumstances.pressed();
    if (pressed && version.level(index, 0).stream().anyMatch(CompactionPicker::hasDeletes)) {
      Optional<CompactionPlan> picked = pickLevel0(version, busy, index);
      if (picked.isPresent()) {
        return picked;
      }
    }
    for (int level = 1; level < LsmTreeVersion.LEVELS; level++) {
      List<SstableMetadata> dense =
          version.level(index, level).stream()
              .filter(table -> pressed ? hasDeletes(table) : mostlyDeletes(table))
              .filter(table -> !busy.has(table))
              .sorted(Comparator.comparingLong(SstableMetadata::tombstones).reversed())
              .toList();
      for (SstableMetadata table : dense) {
        Optional<CompactionPlan> picked =
            purgeTombstones(version, busy, index, level, table, circumstances);
        if (picked.isPresent()) {
          return picked;
        }
      }
    }
    return Optional.empty();
  }

  private Optional<CompactionPlan> purgeTombstones(
      LsmTreeVersion version,
      RunningCompactions busy,
      int index,
      int level,
      SstableMetadata table,
      Circumstances circumstances) {
    List<SstableMetadata> upper = List.of(table);
    if (!isBottommost(version, index, level, upper)) {
      List<SstableMetadata> lower = version.overlapping(index, level + 1, table.span());
      return admissible(
          lower.isEmpty()
              ? movedOrMerged(version, index, level, level + 1, upper)
              : new CompactionPlan(Kind.MERGE, index, level, level + 1, upper, lower),
          busy);
    }
    long[] snapshots = circumstances.snapshots();
    boolean seen = snapshots.length > 0 && snapshots[0] < table.highestSequence();
    return seen // some tombstones would remain, and the table would be picked again
        ? Optional.empty()
        : admissible(new CompactionPlan(Kind.MERGE, index, level, level, upper, List.of()), busy);
  }

  private static boolean hasDeletes(SstableMetadata table) {
    return table.tombstones() + table.ranges() > 0;
  }

  private static boolean mostlyDeletes(SstableMetadata table) {
    return 2 * (table.tombstones() + table.ranges()) > table.entries() + table.ranges();
  }

  // ---- shared helpers

  /**
   * Plans a trivial move of non-overlapping tables, unless a rewrite would purge tombstones or
   * split a table that overlaps too many grandparents.
   */
  private CompactionPlan movedOrMerged(
      LsmTreeVersion version, int index, int level, int output, List<SstableMetadata> upper) {
    boolean merge = false;
    for (SstableMetadata table : upper) {
      long overlap =
          output + 1 < LsmTreeVersion.LEVELS
              ? bytes(version.overlapping(index, output + 1, table.span()))
              : 0;
      merge |= overlap > CompactionOutputSplitter.MAX_OVERLAP_TABLES * tableBytes;
      merge |=
          ENTRIES_PER_TOMBSTONE * (table.tombstones() + table.ranges()) > table.entries()
              && isBottommost(version, index, output, List.of(table));
    }
    return new CompactionPlan(
        merge ? Kind.MERGE : Kind.MOVE, index, level, output, upper, List.of());
  }

  private static Optional<CompactionPlan> admissible(
      CompactionPlan compaction, RunningCompactions busy) {
    return busy.hasAny(compaction.upper())
            || busy.hasAny(compaction.lower())
            || busy.writes(compaction.index(), compaction.outputLevel(), compaction.span())
        ? Optional.empty()
        : Optional.of(compaction);
  }

  /** Whether no deeper level overlaps the tables' key range. */
  private static boolean isBottommost(
      LsmTreeVersion version, int index, int level, List<SstableMetadata> tables) {
    SstableKeyRange span = SstableKeyRange.around(tables);
    for (int below = level + 1; below < LsmTreeVersion.LEVELS; below++) {
      if (!version.overlapping(index, below, span).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private static boolean disjoint(List<SstableMetadata> tables) {
    List<SstableMetadata> sorted = new ArrayList<>(tables);
    sorted.sort(Comparator.comparing(SstableMetadata::smallest, Arrays::compareUnsigned));
    for (int i = 1; i < sorted.size(); i++) {
      if (!sorted.get(i - 1).endsBefore(sorted.get(i).smallest())) {
        return false;
      }
    }
    return true;
  }

  private static long bytes(List<SstableMetadata> tables) {
    long bytes = 0;
    for (SstableMetadata table : tables) {
      bytes += table.bytes();
    }
    return bytes;
  }
}
