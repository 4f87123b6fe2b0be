package io.troupe.osd.store;

import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a store's {@link SegmentIndex} current, in rounds. The first round builds it for the
 * existing objects. Each round counts the segments that have changed, and cleans those of an
 * unreplicated store; the members of a set clean their own. All steps run on the store's background
 * thread.
 */
final class SegmentIndexUpdater {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentIndexUpdater.class);

  /** A restart reads the objects of the segments that have changed since the last round. */
  private static final long INTERVAL_MILLIS = Duration.ofMinutes(1).toMillis();

  /** Periodic rounds take about 2 % of the time at most. */
  private static final int PAUSE_PER_ROUND = 50;

  /** A step of the conversion ends with a sync, so it covers more objects than other steps. */
  private static final int CONVERSION_FACTOR = 8;

  private interface Step {
    void run() throws IOException;
  }

  private final ObjectStore store;
  private final ObjectIndexRecordStore records;
  private final ReferencedBlockIndex objects;
  private final SegmentIndex index;
  private final SegmentIndexWriter writer;
  private final SegmentCleaner cleaner;
  private final InstantSource clock;
  private final Executor background;
  private volatile BooleanSupplier isFormatKnown = () -> false;
  private volatile boolean hasCounted;
  private volatile boolean isStopped;
  private boolean isRunning;
  private long convertedObjects;

  /** Commits that were prepared without back references have only blocks below this location. */
  private long enabledAt;

  // The state of the store when the last round began.
  private long settled;
  private long stamp;

  private long startedAtMillis;
  private long pauseMillis;

  SegmentIndexUpdater(
      ObjectStore store,
      ObjectIndexRecordStore records,
      SegmentIndexWriter writer,
      InstantSource clock,
      Executor background) {
    this.store = store;
    this.records = records;
    this.objects = new ReferencedBlockIndex(records);
    this.index = objects.segments();
    this.writer = writer;
    this.cleaner = new SegmentCleaner(store.disk(), objects, store.objectsPerStep());
    this.clock = clock;
    this.background = background;
  }

  void enableWhen(BooleanSupplier isKnown) {
    isFormatKnown = isKnown;
    poll();
  }

  /** Whether the store has been given the live blocks of its older segments. */
  boolean hasCounted() {
    return hasCounted;
  }

  void stop() {
    isStopped = true;
  }

  /** Begins a round if one is due. Call it periodically, on any thread. */
  void poll() {
    if (writer.isEnabled() || isFormatKnown.getAsBoolean()) {
      later(this::beginIfDue);
    }
  }

  private void beginIfDue() {
    if (!writer.isEnabled()) {
      writer.enable();
      enabledAt = store.allocations().end();
    }
    long now = store.allocations().settled();
    if (isRunning || now < enabledAt) {
      return;
    }
    boolean hasChanged = now != settled || writer.lastStamp() != stamp;
    boolean isDue = hasChanged && Math.abs(clock.millis() - startedAtMillis) >= pauseMillis;
    if (store.segments().takeHasEmptiedOldSegment() || isDue) {
      isRunning = true;
      startedAtMillis = clock.millis();
      settled = now;
      stamp = writer.lastStamp();
      boolean isNew = index.unconvertedFrom().filter(from -> from.length == 0).isPresent();
      // A commit that has timed out may still add blocks until this one completes.
      commit(isNew ? index.beginConversion() : index.barrier(), this::convert);
    }
  }

  private void convert() {
    Optional<byte[]> from = index.unconvertedFrom();
    if (from.isEmpty()) {
      recountFrom(0);
      return;
    }
    startedAtMillis = clock.millis();
    int limit = CONVERSION_FACTOR * store.objectsPerStep();
    List<ReferencedBlockIndex.Entry> found = objects.scan(from.get(), limit);
    WriteBatch batch = new WriteBatch();
    Set<Integer> segments = new HashSet<>();
    int done = 0;
    for (; done < found.size() && batch.bytes() < records.maxBatchBytes() / 2; done++) {
      byte[] key = found.get(done).key();
      byte[] object =
          ObjectIndexKeys.object(ObjectIndexKeys.fileIn(key), ObjectIndexKeys.objectIn(key));
      segments.addAll(index.putReferences(batch, object, found.get(done).value(), id -> true));
    }
    index.putStamps(batch, segments, writer.nextStamp());
    convertedObjects += done;
    boolean isLast = done == found.size() && done < limit;
    commit(
        index.putState(
            batch, isLast ? Optional.empty() : Optional.of(found.get(done - 1).successor())),
        this::convert);
  }

  private void recountFrom(int segment) {
    recount(new SegmentRecount(objects, segment, BlockMap.segmentOf(settled)));
  }

  private void recount(SegmentRecount recount) {
    if (!recount.isDone()) {
      commit(recount.step(store.objectsPerStep()), () -> recount(recount));
    } else if (recount.end() < BlockMap.segmentOf(settled)) {
      recountFrom(recount.end());
    } else {
      later(store.isReplicated() ? this::end : this::clean);
    }
  }

  /** Leaves out the open segment, whose freed blocks the allocator is still collecting. */
  private void clean() throws IOException {
    scan(cleaner.begin(BlockMap.location(BlockMap.segmentOf(settled), 0)));
  }

  private void scan(SegmentCleaner.Round round) throws IOException {
    round.scan();
    if (round.isScanned()) {
      store.onRecounted(round.counts());
      hasCounted = true;
      afterBarrier(() -> free(round)); // a power cut must not bring back a reference
    } else {
      later(() -> scan(round));
    }
  }

  private void free(SegmentCleaner.Round round) {
    try {
      if (round.free()) {
        later(round.hasLeftovers() ? () -> scan(round.next()) : this::end);
        return;
      }
    } catch (NoSuchFileException e) {
      LOG.debug("objects={} event=segment-already-deleted", store.disk().name(), e);
    } catch (IOException e) {
      LOG.warn("objects={} event=punch-failed cause=\"{}\"", store.disk().name(), e.getMessage());
    }
    later(() -> free(round));
  }

  private void end() {
    if (convertedObjects > 0) {
      LOG.info(
          "objects={} event=segments-indexed records={}", store.disk().name(), convertedObjects);
      convertedObjects = 0;
    }
    isRunning = false;
    pauseMillis = Math.max(INTERVAL_MILLIS, PAUSE_PER_ROUND * (clock.millis() - startedAtMillis));
  }

  private void fail(Throwable cause) {
    LOG.warn("objects={} event=count-failed cause=\"{}\"", store.disk().name(), cause.toString());
    isRunning = false;
    settled = 0;
    pauseMillis = INTERVAL_MILLIS;
  }

  /** Continues once all earlier commits are visible and durable. */
  private void afterBarrier(Step next) {
    commit(index.barrier(), next);
  }

  private void commit(WriteBatch batch, Step next) {
    if (batch.size() == 0) {
      later(next);
    } else {
      var unused =
          records
              .commit(batch, Durability.SYNC)
              .whenComplete(
                  (sequence, failure) -> later(failure == null ? next : () -> fail(failure)));
    }
  }

  private void later(Step step) {
    try {
      background.execute(() -> run(step));
    } catch (RejectedExecutionException e) {
      stop(); // the store is closing, and its next start continues
    }
  }

  private void run(Step step) {
    try {
      if (!isStopped) {
        step.run();
      }
    } catch (IOException | RuntimeException e) { // or no further round would begin
      fail(e);
    }
  }
}
