package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the live blocks of older segments after a start without a complete {@link SegmentIndex},
 * in steps, while the store serves. It reads the index as of the start. Blocks freed since are
 * subtracted when they are freed, in either order.
 */
final class LiveBlockCounter implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(LiveBlockCounter.class);

  /** A few milliseconds of work, because other tasks share the thread. */
  private static final int OBJECTS_PER_STEP = 1000;

  private final SegmentBlockAllocator segmentAllocator;
  private final ObjectStoreIdentityVerifier objectStoreIdentity;
  private final int firstReclaimable;
  private final Executor background;
  private final Cursor objects;
  private final Map<Integer, Integer> live = new HashMap<>();
  private final Map<Integer, BitSet> newest = new HashMap<>();
  private final InodeHighWaterMarks files = new InodeHighWaterMarks();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean done;
  private volatile boolean stopped;

  /**
   * Takes a snapshot of the index.
   *
   * @param firstReclaimable segments with lower numbers must be kept whole
   * @param background a serial executor, to which the caller must submit this task
   */
  LiveBlockCounter(
      ObjectIndex index,
      SegmentBlockAllocator segmentAllocator,
      ObjectStoreIdentityVerifier objectStoreIdentity,
      int firstReclaimable,
      Executor background) {
    this.segmentAllocator = segmentAllocator;
    this.objectStoreIdentity = objectStoreIdentity;
    this.firstReclaimable = firstReclaimable;
    this.background = background;
    this.objects = index.allObjects();
    segmentAllocator.newestOld().forEach(id -> newest.put(id, new BitSet()));
  }

  /** Runs one step. */
  @Override
  public void run() {
    boolean more = false;
    try {
      more = !stopped && count();
      if (!more && !stopped) {
        segmentAllocator.counted(live, newest, firstReclaimable);
        objectStoreIdentity.onFileScanDone(files);
        done = true;
      }
    } catch (StoreException | IOException e) {
      // No old segment is deleted until the next start.
      LOG.warn("event=count-failed cause=\"{}\"", e.getMessage());
    } finally {
      if (!more) {
        objects.close();
        ended.complete(null);
      }
    }
    if (more) {
      background.execute(this);
    }
  }

  private boolean count() {
    for (int i = 0; i < OBJECTS_PER_STEP; i++) {
      if (!objects.next()) {
        return false;
      }
      BlockMap.visitStored(ByteBuffer.wrap(objects.value()), this::add);
      if (objectStoreIdentity.needsFileScan()) {
        FileId file = ObjectIndexKeys.fileIn(objects.key());
        files.raise(file.partition(), file.inode());
      }
    }
    return true;
  }

  private void add(long location, int blocks) {
    int id = BlockMap.segmentOf(location);
    live.merge(id, blocks, Integer::sum);
    BitSet exact = newest.get(id);
    if (exact != null) {
      int first = BlockMap.blockOf(location);
      exact.set(first, first + blocks);
    }
  }

  boolean isDone() {
    return done;
  }

  /** Cancels the count. The future completes when no step is running. */
  CompletableFuture<Void> stop() {
    stopped = true;
    return ended;
  }
}
