package io.troupe.osd.coding;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.osd.store.BlockAllocationTracker;
import io.troupe.osd.store.ReferencedBlockIndex;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Finds the segments to code, and the stripes that are dead or worth coding again, by a {@link
 * SegmentScan} whenever something has changed. Not thread-safe.
 */
final class CodingBacklog {
  /** A stripe is coded again when this fraction of its blocks is dead. */
  private static final int DEAD_DIVISOR = 4;

  /** Scans take a tenth of the time at most, unless a user or a writer waits for them. */
  private static final int PAUSE_PER_SCAN = 10;

  /** For a scan that will find no work, and only corrects the reported sizes. */
  private static final int PAUSE_PER_RECOUNT = 100;

  /** A segment to code, and the OSDs of its shards. */
  record Placed(int segment, LiveBlocks blocks, Map<Integer, NodeId> targets) {}

  /** The delay before a scan for freed blocks, or for segments whose job has failed. */
  private static final long RESCAN_MILLIS = Duration.ofSeconds(5).toMillis();

  /** Keeps a commit within a proposal. */
  private static final int REMOVALS_PER_COMMIT = 256;

  private final ReferencedBlockIndex objects;
  private final CodedDisk disk;
  private final StripeCatalog catalog;
  private final BlockAllocationTracker allocations;
  private final CodingSchedule schedule;
  private final IntPredicate isPostponed;

  /** The live blocks by segment, as of the last scan. */
  private Map<Integer, Integer> counts = new HashMap<>();

  private NavigableMap<Integer, LiveBlocks> ready = new TreeMap<>();
  private Optional<SegmentScan> scan = Optional.empty();
  private int scannedBelow;
  private int codedBelow;
  private boolean hasScanned;

  /** Whether segments are ready, and none of them could be placed. */
  private boolean isStuck;

  /**
   * Whether the last scan has led to a stripe, or found one to code again, so that the next may
   * find more.
   */
  private boolean hasProgressed;

  /** What was written between the start of the last complete scan and that of the running one. */
  private long writtenBeforeScanBytes;

  private long scanStartedAtMillis;
  private long scanEndedAtMillis;

  /**
   * Creates an empty backlog.
   *
   * @param isPostponed the segments that are left out after a failure
   */
  CodingBacklog(
      ReferencedBlockIndex objects,
      CodedDisk disk,
      StripeCatalog catalog,
      BlockAllocationTracker allocations,
      CodingSchedule schedule,
      IntPredicate isPostponed) {
    this.objects = objects;
    this.disk = disk;
    this.catalog = catalog;
    this.allocations = allocations;
    this.schedule = schedule;
    this.isPostponed = isPostponed;
  }

  /**
   * Continues or starts a scan, and returns whether it did any work.
   *
   * @param canCode whether there are enough OSDs for a new stripe
   * @param isUrgent whether space is short, so that full segments are coded whatever their age
   */
  boolean scan(boolean canCode, boolean isUrgent, long nowMillis) throws IOException {
    if (scan.isPresent()) {
      if (scan.get().step()) {
        finish(scan.get(), nowMillis);
      }
      return true;
    }
    int below = schedule.codableBelow(allocations.end(), nowMillis);
    // The limit never falls, even when the urgency ends.
    below =
        Math.max(
            below,
            isUrgent
                ? Math.max(scannedBelow, CodingSchedule.segmentOf(allocations.end()))
                : scannedBelow);
    if (below > CodingSchedule.segmentOf(allocations.end())) {
      allocations.sealSegment();
    }
    if (disk.reader().rules().contains(CodingSafetyRule.CODE_ONLY_SETTLED_SEGMENTS)) {
      below = Math.min(below, CodingSchedule.segmentOf(allocations.settled()));
    }
    if ((hasScanned && canCode && !ready.isEmpty() && !isStuck)
        || !isScanDue(below, canCode, isUrgent, nowMillis)) {
      return false;
    }
    var unused =
        catalog.reserveFiles(
            0); // a commit that has timed out may still add blocks until this one returns
    writtenBeforeScanBytes = disk.changes().writtenBytes();
    ready = new TreeMap<>();
    scan =
        Optional.of(
            new SegmentScan(
                objects,
                disk.changes(),
                below,
                canCode ? emptiestStripes() : List.of(),
                segment -> canCode && needsCoding(segment) && !isPostponed.test(segment)));
    scanStartedAtMillis = nowMillis;
    return true;
  }

  private boolean isScanDue(int below, boolean canCode, boolean isUrgent, long nowMillis) {
    long pause = Math.abs(nowMillis - scanEndedAtMillis);
    boolean isRequested = schedule.requestedBelow() > scannedBelow;
    if (!hasScanned || (isRequested && below >= schedule.requestedBelow())) {
      return true;
    }
    long scanMillis = scanEndedAtMillis - scanStartedAtMillis;
    boolean hasLeftovers = canCode && leftovers().anyMatch(isPostponed.negate());
    boolean hasBacklog = hasLeftovers && hasProgressed;
    if (hasBacklog && (isUrgent || schedule.requestedBelow() > codedBelow)) {
      return true;
    }
    if (pause < (isUrgent ? 1 : PAUSE_PER_SCAN) * scanMillis) {
      return false;
    }
    if (hasBacklog || below > scannedBelow) {
      return true;
    }
    if (pause < RESCAN_MILLIS) {
      return false;
    }
    Map<Integer, Long> freed = disk.changes().freedCounts();
    return (hasLeftovers && !isStuck)
        || (!freed.isEmpty() && pause >= PAUSE_PER_RECOUNT * scanMillis)
        || freed.entrySet().stream()
            .anyMatch(
                e ->
                    catalog
                        .get(e.getKey())
                        .filter(stripe -> isWasteful(stripe, e.getValue()))
                        .isPresent());
  }

  /** Keeps the time of a job that has interrupted a scan from lengthening the pause after it. */
  void onInterrupted(long millis) {
    if (isScanning()) {
      scanStartedAtMillis += millis;
    }
  }

  /** They need the least room to be coded again. Half of a scan is left to new segments. */
  private List<Integer> emptiestStripes() {
    return leftovers()
        .filter(id -> catalog.get(id).isPresent() && !isPostponed.test(id))
        .boxed()
        .sorted(Comparator.comparingInt(id -> counts.getOrDefault(id, 0)))
        .limit(SegmentScan.MAX_COLLECTED / 2)
        .toList();
  }

  private IntStream leftovers() {
    return counts.keySet().stream()
        .mapToInt(id -> id)
        .filter(id -> id < scannedBelow && needsCoding(id));
  }

  private boolean needsCoding(int segment) {
    return catalog.get(segment).map(stripe -> isWasteful(stripe, 0)).orElse(true);
  }

  private boolean isWasteful(Stripe stripe, long freedSinceScan) {
    long dead = stripe.blocks() - liveBlocks(stripe) + freedSinceScan;
    // The bad range of a damaged stripe may have become dead.
    return dead * DEAD_DIVISOR >= stripe.blocks() || (stripe.isDamaged() && dead > 0);
  }

  private int liveBlocks(Stripe stripe) {
    return counts.getOrDefault(stripe.segment(), stripe.blocks());
  }

  private void finish(SegmentScan done, long nowMillis) throws IOException {
    scan = Optional.empty();
    counts = done.counts();
    ready = done.collected();
    scannedBelow = done.below();
    scanEndedAtMillis = nowMillis;
    writtenBeforeScanBytes = 0;
    isStuck = false;
    hasProgressed = !ready.keySet().containsAll(emptiestStripes());
    hasScanned = false; // a failed removal must be repeated
    List<Stripe> dead =
        catalog.all().stream().filter(stripe -> !counts.containsKey(stripe.segment())).toList();
    for (int from = 0; from < dead.size(); from += REMOVALS_PER_COMMIT) {
      catalog.remove(dead.subList(from, Math.min(dead.size(), from + REMOVALS_PER_COMMIT)));
    }
    hasScanned = true;
  }

  /**
   * Takes the emptiest segment that can be placed, without the blocks that were freed since the
   * scan.
   *
   * @param placement chooses the OSDs for a segment with a number of live blocks
   */
  Optional<Placed> takeNext(
      BiFunction<Integer, Integer, Optional<Map<Integer, NodeId>>> placement) {
    isStuck = false;
    for (int segment :
        ready.keySet().stream()
            .sorted(Comparator.comparingInt(id -> counts.getOrDefault(id, 0)))
            .toList()) {
      LiveBlocks live = Objects.requireNonNull(ready.remove(segment));
      live.referenced().andNot(disk.changes().freedIn(segment));
      if (live.referenced().isEmpty()) {
        counts.remove(segment);
        hasProgressed = true;
        continue;
      }
      Optional<Map<Integer, NodeId>> targets =
          placement.apply(segment, live.referenced().cardinality());
      if (targets.isPresent()) {
        return Optional.of(new Placed(segment, live, targets.get()));
      }
      ready.put(segment, live);
    }
    isStuck = !ready.isEmpty();
    return Optional.empty();
  }

  boolean isStuck() {
    return isStuck;
  }

  void onCoded(Stripe stripe) {
    counts.put(stripe.segment(), stripe.blocks());
    hasProgressed = true;
  }

  boolean isScanning() {
    return scan.isPresent();
  }

  /** Whether a segment has live blocks and is to be coded. */
  boolean isPending(int segment) {
    return counts.containsKey(segment) && needsCoding(segment);
  }

  /** Whether the counts reflect the index. */
  boolean hasScanned() {
    return hasScanned;
  }

  /** Whether segments that are due have not been coded. */
  boolean hasLeftovers() {
    return leftovers().findAny().isPresent();
  }

  /** See {@link CodingStatus#codedBelow}. */
  int codedBelow() {
    if (hasScanned && !hasLeftovers()) {
      codedBelow = Math.max(codedBelow, scannedBelow);
    }
    return codedBelow;
  }

  long liveBytes(Stripe stripe) {
    return (long) counts.getOrDefault(stripe.segment(), hasScanned ? 0 : stripe.blocks())
        * Stripe.BLOCK;
  }

  /** See {@link CodingStatus#waitingBytes}. */
  long waitingBytes() {
    long blocks =
        counts.entrySet().stream()
            .filter(e -> catalog.get(e.getKey()).isEmpty())
            .mapToLong(Map.Entry::getValue)
            .sum();
    return blocks * Stripe.BLOCK + writtenBeforeScanBytes + disk.changes().writtenBytes();
  }
}
