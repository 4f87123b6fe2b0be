package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.ReplicaHealingCheckpoint;
import io.troupe.osd.store.ReplicaRepairContext;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Frees the blocks of one copy that its index does not refer to: those that were deleted while the
 * member was unreachable, and those that a master never committed. It touches only locations below
 * a {@link ReplicaHealingCheckpoint} that was read before the scan began, because no later commit
 * can refer to them. It has no thread or clock, and is not thread-safe.
 */
final class UnreferencedBlockReclaimer {
  /** Catches single requests to free blocks that were lost. */
  static final Duration INTERVAL = Duration.ofMinutes(10);

  /** Periodic rounds take about 1 % of the time at most, and all rounds about 10 %. */
  private static final int PERIODIC_PAUSE = 100;

  private static final int MIN_PAUSE = 10;

  /** Bitmaps in memory: 16 MiB with the default segment size. More segments take more rounds. */
  private static final int SEGMENTS_PER_ROUND = 2048;

  private static final int HOLES_PER_STEP = 256;

  private static final class Round {
    final ReplicaHealingCheckpoint checkpoint;
    final Set<Integer> segments;
    final TreeMap<Integer, BitSet> referenced = new TreeMap<>();
    final Map<Integer, Long> counts = new HashMap<>();
    Optional<byte[]> next = Optional.of(new byte[0]);
    int nextBlock;

    Round(ReplicaHealingCheckpoint checkpoint, Set<Integer> segments) {
      this.checkpoint = checkpoint;
      this.segments = segments;
    }

    void add(long from, long below) {
      counts.merge(LongRangeSet.segment(from), below - from, Long::sum);
      BitSet blocks = referenced.get(LongRangeSet.segment(from));
      if (blocks != null) {
        blocks.set((int) from, (int) below);
      }
    }

    long count(int segment) {
      return counts.getOrDefault(segment, 0L);
    }
  }

  private final NodeId self;
  private final SegmentDisk disk;
  private final ReferencedBlockIndex index;
  private final int objectsPerStep;
  private final LongConsumer counted;

  /** The referenced blocks of settled segments when they were last cleaned. */
  private final Map<Integer, Long> clean = new HashMap<>();

  private @Nullable Round round;
  private Optional<ReplicaHealingCheckpoint> last = Optional.empty();
  private boolean hasLeftovers;
  private long startedAt;
  private long endedAt;

  /**
   * Creates the reclaimer of a copy.
   *
   * @param counted receives the referenced bytes after each scan
   */
  UnreferencedBlockReclaimer(
      NodeId self, SegmentDisk disk, ReplicaRepairContext stored, LongConsumer counted) {
    this.self = self;
    this.disk = disk;
    this.index = stored.index();
    this.objectsPerStep = stored.objectsPerStep();
    this.counted = counted;
  }

  /** Works for some milliseconds, and returns whether there is more to do. */
  boolean step(long now) throws IOException {
    Round current = round;
    if (current == null) {
      Optional<ReplicaHealingCheckpoint> due = index.checkpoint().filter(c -> isDue(c, now));
      if (due.isPresent()) {
        begin(due.get());
        startedAt = now;
      }
      return due.isPresent();
    }
    if (current.next.isPresent()) {
      scan(current, current.next.get());
    } else if (!current.referenced.isEmpty()) {
      free(current);
    } else {
      last = Optional.of(current.checkpoint);
      endedAt = now;
      round = null;
    }
    return true;
  }

  private boolean isDue(ReplicaHealingCheckpoint checkpoint, long now) {
    if (last.isEmpty()) {
      return true;
    }
    long elapsed = endedAt - startedAt;
    Long token = checkpoint.rejoinTokens().get(self);
    if (hasLeftovers || (token != null && !token.equals(last.get().rejoinTokens().get(self)))) {
      return now - endedAt >= MIN_PAUSE * elapsed;
    }
    return !checkpoint.equals(last.get())
        && now - endedAt >= Math.max(INTERVAL.toNanos(), PERIODIC_PAUSE * elapsed);
  }

  private void begin(ReplicaHealingCheckpoint checkpoint) throws IOException {
    int first = Math.max(1, index.firstReclaimableSegment());
    Set<Integer> segments = new TreeSet<>(disk.list());
    segments.removeIf(id -> id < first || id > LongRangeSet.segment(checkpoint.settled()));
    clean.keySet().retainAll(segments);
    Round next = new Round(checkpoint, segments);
    segments.stream()
        .sorted(Comparator.comparing(clean::containsKey))
        .limit(SEGMENTS_PER_ROUND)
        .forEach(id -> next.referenced.put(id, new BitSet()));
    round = next;
  }

  private void scan(Round current, byte[] from) {
    List<ReferencedBlockIndex.Entry> objects = index.scan(from, objectsPerStep);
    objects.forEach(object -> object.forEachRun(current::add));
    if (objects.size() == objectsPerStep) {
      current.next = Optional.of(objects.getLast().successor());
      return;
    }
    current.next = Optional.empty();
    // A settled segment only loses references, so an equal count means that nothing has changed.
    clean.entrySet().removeIf(e -> e.getValue() != current.count(e.getKey()));
    current.referenced.keySet().removeAll(clean.keySet());
    hasLeftovers = clean.size() + current.referenced.size() < current.segments.size();
    counted.accept(
        current.counts.values().stream().mapToLong(n -> n).sum() * ReplicatedSegmentFile.BLOCK);
  }

  /** A segment that fails is left to the next round. */
  private void free(Round current) throws IOException {
    int id = current.referenced.firstKey();
    BitSet referenced = current.referenced.pollFirstEntry().getValue();
    int at = referenced.nextClearBit(current.nextBlock);
    current.nextBlock = 0;
    if (!disk.has(id)) {
      return;
    }
    long settledBlocks = current.checkpoint.settled() - ReplicatedSegmentFile.location(id, 0);
    // A dead segment is punched too, because an open file would keep its space.
    try (SegmentFileHandle file = disk.open(id)) {
      int end =
          (int)
              Math.min(settledBlocks, Math.ceilDiv(file.sizeBytes(), ReplicatedSegmentFile.BLOCK));
      for (int holes = 0; at < end; holes++) {
        if (holes == HOLES_PER_STEP) {
          current.referenced.put(id, referenced);
          current.nextBlock = at;
          return;
        }
        int next = referenced.nextSetBit(at);
        int stop = next < 0 ? end : Math.min(next, end);
        file.punch(
            (long) at * ReplicatedSegmentFile.BLOCK,
            (long) (stop - at) * ReplicatedSegmentFile.BLOCK);
        at = referenced.nextClearBit(stop);
      }
    }
    if (id < LongRangeSet.segment(current.checkpoint.settled())) {
      if (referenced.isEmpty()) {
        disk.delete(id);
      } else {
        clean.put(id, current.count(id));
      }
    }
  }
}
