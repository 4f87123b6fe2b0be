package io.troupe.osd.coding;

import io.troupe.actors.replica.CodingStatus;
import io.troupe.osd.store.BlockAllocationTracker;
import io.troupe.osd.store.ReferencedBlockIndex;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Finds the segments to code, and the stripes that are dead or worth coding again, by scanning the
 * object index whenever something has changed. Not thread-safe.
 */
final class CodingBacklog {
  /** A stripe is coded again when this fraction of its blocks is dead. */
  private static final int DEAD_DIVISOR = 4;

  /** Scans take a tenth of the time at most. */
  private static final int PAUSE_PER_SCAN = 10;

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
   */
  boolean scan(boolean canCode, long nowMillis) throws IOException {
    if (scan.isPresent()) {
      if (scan.get().step()) {
        finish(scan.get(), nowMillis);
      }
      return true;
    }
    int below = schedule.codableBelow(allocations.end(), nowMillis);
    if (below > CodingSchedule.segmentOf(allocations.end())) {
      allocations.sealSegment();
    }
    if (disk.reader().rules().contains(CodingSafetyRule.CODE_ONLY_SETTLED_SEGMENTS)) {
      below = Math.min(below, CodingSchedule.segmentOf(allocations.settled()));
    }
    if ((hasScanned && canCode && !ready.isEmpty()) || !isScanDue(below, canCode, nowMillis)) {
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
                segment -> canCode && needsCoding(segment) && !isPostponed.test(segment)));
    scanStartedAtMillis = nowMillis;
    return true;
  }

  private boolean isScanDue(int below, boolean canCode, long nowMillis) {
    long pause = Math.abs(nowMillis - scanEndedAtMillis);
    boolean isRequested = schedule.requestedBelow() > scannedBelow;
    if (!hasScanned || (isRequested && below >= schedule.requestedBelow())) {
      return true;
    }
    boolean hasLeftovers = canCode && leftovers().anyMatch(isPostponed.negate());
    if (hasLeftovers && hasProgressed) {
      return true;
    }
    return pause >= PAUSE_PER_SCAN * (scanEndedAtMillis - scanStartedAtMillis)
        && (below > scannedBelow
            || (pause >= RESCAN_MILLIS && (hasLeftovers || disk.changes().hasFreed())));
  }

  private IntStream leftovers() {
    return counts.keySet().stream()
        .mapToInt(id -> id)
        .filter(id -> id < scannedBelow && needsCoding(id));
  }

  private boolean needsCoding(int segment) {
    return catalog
        .get(segment)
        .map(
            stripe -> {
              int dead = stripe.blocks() - counts.getOrDefault(segment, stripe.blocks());
              // The bad range of a damaged stripe may have become dead.
              return dead * DEAD_DIVISOR >= stripe.blocks() || (stripe.isDamaged() && dead > 0);
            })
        .orElse(true);
  }

  private void finish(SegmentScan done, long nowMillis) throws IOException {
    scan = Optional.empty();
    counts = done.counts();
    ready = done.collected();
    scannedBelow = done.below();
    scanEndedAtMillis = nowMillis;
    writtenBeforeScanBytes = 0;
    hasProgressed =
        leftovers()
            .anyMatch(
                id ->
                    catalog.get(id).isPresent() && !ready.containsKey(id) && !isPostponed.test(id));
    hasScanned = false; // a failed removal must be repeated
    List<Stripe> dead =
        catalog.all().stream().filter(stripe -> !counts.containsKey(stripe.segment())).toList();
    for (int from = 0; from < dead.size(); from += REMOVALS_PER_COMMIT) {
      catalog.remove(dead.subList(from, Math.min(dead.size(), from + REMOVALS_PER_COMMIT)));
    }
    hasScanned = true;
  }

  /** Takes the next segment to code, without the blocks that were freed since the scan. */
  Optional<Map.Entry<Integer, LiveBlocks>> takeNext() {
    while (!ready.isEmpty()) {
      Map.Entry<Integer, LiveBlocks> next = ready.pollFirstEntry();
      next.getValue().referenced().andNot(disk.changes().freedIn(next.getKey()));
      if (!next.getValue().referenced().isEmpty()) {
        return Optional.of(next);
      }
      counts.remove(next.getKey());
      hasProgressed = true;
    }
    return Optional.empty();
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
    return (long) counts.getOrDefault(stripe.segment(), 0) * Stripe.BLOCK;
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
