package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.ReplicaHealingCheckpoint;
import io.troupe.osd.store.ReplicaRepairContext;
import io.troupe.osd.store.SegmentCleaner;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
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

  /** Keeps the round after a change of master away from the failover. */
  private static final Duration RECOUNT_DELAY = Duration.ofSeconds(30);

  private record Round(ReplicaHealingCheckpoint checkpoint, SegmentCleaner.Round work) {}

  private final NodeId self;
  private final SegmentCleaner cleaner;
  private final ReferencedBlockIndex index;

  private final BiConsumer<Long, Long> counted;

  private @Nullable Round round;
  private Optional<ReplicaHealingCheckpoint> last = Optional.empty();

  /** The last round, if it has left segments to the next. */
  private @Nullable Round unfinished;

  private long startedAt;
  private long endedAt;
  private long masterStart;
  private OptionalLong recountAt = OptionalLong.empty();

  /**
   * Creates the reclaimer of a copy.
   *
   * @param counted receives the referenced bytes after each scan, and its settled location
   */
  UnreferencedBlockReclaimer(
      NodeId self,
      LocalReplicaDisk disk,
      ReplicaRepairContext stored,
      BiConsumer<Long, Long> counted) {
    this.self = self;
    this.index = stored.index();
    this.cleaner = new SegmentCleaner(disk, index, stored.objectsPerStep());
    this.counted = counted;
    disk.setWriteListener(cleaner::onWritten);
  }

  /** Works for some milliseconds, and returns whether there is more to do. */
  boolean step(long now) throws IOException {
    boolean wasWritten = cleaner.invalidateWritten();
    Round current = round;
    if (current == null) {
      Optional<ReplicaHealingCheckpoint> checkpoint = index.checkpoint();
      checkpoint.ifPresent(c -> recountIfMasterChanged(c, now));
      Optional<ReplicaHealingCheckpoint> due = checkpoint.filter(c -> isDue(c, wasWritten, now));
      if (due.isPresent()) {
        round = begin(due.get(), now);
      }
      return due.isPresent();
    }
    if (!current.work().isScanned()) {
      scan(current.work(), current.checkpoint().settled());
    } else if (current.work().free()) {
      last = Optional.of(current.checkpoint());
      unfinished = current.work().hasLeftovers() ? current : null;
      endedAt = now;
      round = null;
    }
    return true;
  }

  /**
   * Schedules an indexed round. A new master inherits an old size, and every member may have blocks
   * that the previous master never committed.
   */
  private void recountIfMasterChanged(ReplicaHealingCheckpoint checkpoint, long now) {
    if (checkpoint.masterStart() != masterStart) {
      masterStart = checkpoint.masterStart();
      recountAt = OptionalLong.of(now + RECOUNT_DELAY.toNanos());
    }
  }

  private Round begin(ReplicaHealingCheckpoint checkpoint, long now) throws IOException {
    boolean hasPaused = unfinished == null || !cleaner.isIndexed();
    Round previous = unfinished;
    // The index may have been replaced by an older one, which the former checkpoint does not cover.
    Round next =
        previous != null
                && previous.checkpoint().settled() <= checkpoint.settled()
                && !cleaner.hasGainedIndex()
            ? new Round(previous.checkpoint(), previous.work().next())
            : new Round(checkpoint, cleaner.begin(checkpoint.settled()));
    if (hasPaused) {
      startedAt = now; // rounds without a pause between them count as one
    }
    return next;
  }

  private boolean isDue(ReplicaHealingCheckpoint checkpoint, boolean wasWritten, long now) {
    // Until indexed rounds have recorded a segment as clean, each start reads its objects.
    if (last.isEmpty() || cleaner.hasGainedIndex() || (unfinished != null && cleaner.isIndexed())) {
      return true;
    }
    long elapsed = endedAt - startedAt;
    Long token = checkpoint.rejoinTokens().get(self);
    boolean recounts =
        cleaner.isIndexed()
            && recountAt.stream().anyMatch(at -> at - startedAt > 0 && now - at >= 0);
    if (recounts
        || unfinished != null
        || (token != null && !token.equals(last.get().rejoinTokens().get(self)))) {
      return now - endedAt >= MIN_PAUSE * elapsed;
    }
    return (wasWritten || !checkpoint.equals(last.get()))
        && now - endedAt >= Math.max(INTERVAL.toNanos(), PERIODIC_PAUSE * elapsed);
  }

  private void scan(SegmentCleaner.Round work, long settled) {
    work.scan();
    if (work.isScanned()) {
      counted.accept(
          work.counts().values().stream().mapToLong(n -> n).sum() * ReplicatedSegmentFile.BLOCK,
          settled);
    }
  }
}
