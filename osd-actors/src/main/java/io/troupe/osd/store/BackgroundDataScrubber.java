package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies all data of a node once per interval, on one thread. Otherwise damage in cold data would
 * go unnoticed until the other replicas were bad too.
 */
public final class BackgroundDataScrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundDataScrubber.class);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The scrub results since the process started.
   *
   * @param repaired locations repaired by the scrub or by any other read
   * @param damagedObjects objects that are unreadable
   */
  public record ScrubStats(long readBytes, long repaired, int damagedObjects) {
    public static final ScrubStats NOTHING = new ScrubStats(0, 0, 0);
  }

  private final Duration interval;
  private final InstantSource clock;
  private final Consumer<FileId> damaged;
  private final Map<ReplicaRepairContext, ReplicaScrubTask> scrubs = new ConcurrentHashMap<>();
  private final Set<ObjectStore> stores = ConcurrentHashMap.newKeySet();
  private final AtomicLong readBytes = new AtomicLong();

  /** The repairs in stores that have been closed. */
  private final AtomicLong repairedByRemoved = new AtomicLong();

  /** Disk operations that bypass the node's own stores. */
  private final LongAdder activityCount = new LongAdder();

  private final DiskActivityMonitor diskActivityMonitor;
  private final Thread thread;
  private boolean closed;

  /**
   * Starts the scrubber's thread.
   *
   * @param interval zero disables scrubbing
   * @param damaged receives each file with lost data, whichever read detects it
   */
  public BackgroundDataScrubber(Duration interval, InstantSource clock, Consumer<FileId> damaged) {
    this.interval = interval;
    this.clock = clock;
    this.damaged = damaged;
    this.diskActivityMonitor = new DiskActivityMonitor(this::activityCount, clock.millis());
    this.thread = Thread.ofPlatform().name("osd-scrub").daemon().start(this::work);
  }

  /** Watches a store until it is removed, and scrubs it unless it belongs to a replica set. */
  public void add(ObjectStore store) {
    store.faults().setDamageListener(damaged);
    stores.add(store);
    if (!store.isReplicated()) {
      add(store.copy());
    }
  }

  /** Scrubs a copy until it is removed. */
  public void add(ReplicaRepairContext copy) {
    copy.faults().setDamageListener(damaged);
    if (interval.isZero()) {
      return;
    }
    try {
      scrubs.put(copy, new ReplicaScrubTask(copy, interval, clock.millis()));
      synchronized (this) {
        notifyAll();
      }
    } catch (IOException e) {
      LOG.warn("osd={} event=not-checked cause=\"{}\"", copy.osd(), e.getMessage());
    }
  }

  /** To be called before the store is closed. */
  public void remove(ObjectStore store) {
    stores.remove(store);
    if (!store.isReplicated()) {
      remove(store.copy());
    }
  }

  /** Stops scrubbing a replica. May block briefly. */
  public void remove(ReplicaRepairContext copy) {
    ReplicaScrubTask scrub = scrubs.remove(copy);
    if (scrub != null) {
      scrub.stop();
      repairedByRemoved.addAndGet(copy.repaired().sum());
    }
  }

  /** Records an operation on the node's disk. */
  public void recordActivity() {
    activityCount.increment();
  }

  public ScrubStats stats() {
    return new ScrubStats(
        readBytes.get(),
        repairedByRemoved.get() + scrubs.keySet().stream().mapToLong(c -> c.repaired().sum()).sum(),
        scrubs.values().stream().mapToInt(ReplicaScrubTask::damaged).sum());
  }

  /** Must not be interrupted, because that would close the files that it shares with the stores. */
  private void work() {
    try {
      while (!pause(step())) {}
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Duration step() throws InterruptedException {
    Duration pause = ScrubScheduler.MAX_PAUSE;
    boolean isBusy = diskActivityMonitor.isBusy(clock.millis());
    for (ReplicaRepairContext copy : List.copyOf(scrubs.keySet())) {
      ReplicaScrubTask scrub = scrubs.get(copy);
      if (scrub != null) {
        long before = readBytes.get();
        long startedAt = System.nanoTime();
        pause = shorter(pause, step(copy, scrub, isBusy));
        // The speed limit holds for all copies together.
        Duration atLimit =
            Duration.ofMillis(
                (readBytes.get() - before) * 1000 / ScrubScheduler.MAX_BYTES_PER_SECOND);
        if (pause(atLimit.minusNanos(System.nanoTime() - startedAt))) {
          break;
        }
      }
    }
    return pause;
  }

  private long activityCount() {
    return activityCount.sum() + stores.stream().mapToLong(ObjectStore::activityCount).sum();
  }

  private Duration step(ReplicaRepairContext copy, ReplicaScrubTask scrub, boolean isBusy) {
    try {
      return scrub.step(clock.millis(), isBusy, readBytes::addAndGet);
    } catch (RuntimeException | OutOfMemoryError e) { // the other stores must still be scrubbed
      if (scrubs.containsKey(copy)) {
        copy.faults().reportFault(String.valueOf(e), "a scrub step failed: " + e);
        LOG.debug("osd={} event=not-checked", copy.osd(), e);
      }
      return ScrubScheduler.MAX_PAUSE;
    }
  }

  private static Duration shorter(Duration a, Duration b) {
    return a.compareTo(b) < 0 ? a : b;
  }

  /** Waits, and returns whether the scrubber is closed. */
  private synchronized boolean pause(Duration time) throws InterruptedException {
    if (!closed && time.isPositive()) {
      TimeUnit.NANOSECONDS.timedWait(this, time.toNanos());
    }
    return closed;
  }

  /** Stops all scrubs. May block briefly. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    List.copyOf(scrubs.keySet()).forEach(this::remove);
    try {
      boolean ignored = thread.join(CLOSE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
