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
public final class Scrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  /**
   * The scrub results since the process started.
   *
   * @param mended locations repaired by the scrub or by any other read
   * @param damagedObjects objects that are unreadable
   */
  public record Found(long readBytes, long mended, int damagedObjects) {
    public static final Found NOTHING = new Found(0, 0, 0);
  }

  private final Duration interval;
  private final InstantSource clock;
  private final Consumer<FileId> damaged;
  private final Map<StoredCopy, Scrub> scrubs = new ConcurrentHashMap<>();
  private final Set<ObjectStore> stores = ConcurrentHashMap.newKeySet();
  private final AtomicLong readBytes = new AtomicLong();

  /** The repairs in stores that have been closed. */
  private final AtomicLong mendedBefore = new AtomicLong();

  /** Disk operations that bypass the node's own stores. */
  private final LongAdder uses = new LongAdder();

  private final Use use;
  private final Thread thread;
  private boolean closed;

  /**
   * Starts the scrubber's thread.
   *
   * @param interval zero disables scrubbing
   * @param damaged receives each file with lost data, whichever read detects it
   */
  public Scrubber(Duration interval, InstantSource clock, Consumer<FileId> damaged) {
    this.interval = interval;
    this.clock = clock;
    this.damaged = damaged;
    this.use = new Use(this::uses, clock.millis());
    this.thread = Thread.ofPlatform().name("osd-scrub").daemon().start(this::work);
  }

  /** Watches a store until it is removed, and scrubs it unless it belongs to a replica set. */
  public void add(ObjectStore store) {
    store.faults().tellDamagedFilesTo(damaged);
    stores.add(store);
    if (!store.hasCopies()) {
      add(store.copy());
    }
  }

  /** Scrubs a copy until it is removed. */
  public void add(StoredCopy copy) {
    copy.faults().tellDamagedFilesTo(damaged);
    if (interval.isZero()) {
      return;
    }
    try {
      scrubs.put(copy, new Scrub(copy, interval, clock.millis()));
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
    if (!store.hasCopies()) {
      remove(store.copy());
    }
  }

  /** Stops scrubbing a replica. May block briefly. */
  public void remove(StoredCopy copy) {
    Scrub scrub = scrubs.remove(copy);
    if (scrub != null) {
      scrub.end();
      mendedBefore.addAndGet(copy.repaired().sum());
    }
  }

  /** Records an operation on the node's disk. */
  public void used() {
    uses.increment();
  }

  public Found found() {
    return new Found(
        readBytes.get(),
        mendedBefore.get() + scrubs.keySet().stream().mapToLong(c -> c.repaired().sum()).sum(),
        scrubs.values().stream().mapToInt(Scrub::damaged).sum());
  }

  /** Must not be interrupted, because that would close the files that it shares with the stores. */
  private void work() {
    try {
      while (!rest(step())) {}
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Duration step() {
    Duration rest = ScrubCore.LONGEST_REST;
    boolean isBusy = use.isBusy(clock.millis());
    for (StoredCopy copy : List.copyOf(scrubs.keySet())) {
      Scrub scrub = scrubs.get(copy);
      if (scrub != null) {
        rest = shorter(rest, step(copy, scrub, isBusy));
      }
    }
    return rest;
  }

  private long uses() {
    return uses.sum() + stores.stream().mapToLong(ObjectStore::uses).sum();
  }

  private Duration step(StoredCopy copy, Scrub scrub, boolean isBusy) {
    try {
      return scrub.step(clock.millis(), isBusy, readBytes::addAndGet);
    } catch (RuntimeException | OutOfMemoryError e) { // the other stores must still be scrubbed
      if (scrubs.containsKey(copy)) {
        copy.faults().tell(String.valueOf(e), "a scrub step failed: " + e);
        LOG.debug("osd={} event=not-checked", copy.osd(), e);
      }
      return ScrubCore.LONGEST_REST;
    }
  }

  private static Duration shorter(Duration a, Duration b) {
    return a.compareTo(b) < 0 ? a : b;
  }

  /** Waits, and returns whether the scrubber is closed. */
  private synchronized boolean rest(Duration time) throws InterruptedException {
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
      boolean ignored = thread.join(CLOSE_LIMIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
