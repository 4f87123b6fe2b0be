package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads everything that the stores of a node have once in an interval, and checks it: what nobody
 * asks for would otherwise be found bad when the other copies are, too. One thread for all.
 */
public final class Scrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  /**
   * What it has found since the start of the process.
   *
   * @param mended places of which a copy was bad, and is as it was written again; by whoever reads
   * @param damagedObjects cannot be read any more
   */
  public record Found(long readBytes, long mended, int damagedObjects) {
    public static final Found NOTHING = new Found(0, 0, 0);
  }

  private final Duration interval;
  private final InstantSource clock;
  private final Consumer<FileId> damaged;
  private final Map<ObjectStore, Scrub> scrubs = new ConcurrentHashMap<>();
  private final AtomicLong readBytes = new AtomicLong();

  /** Of stores that are closed. */
  private final AtomicLong mendedBefore = new AtomicLong();

  /** Of the node's disk, by others than its own stores. */
  private final LongAdder uses = new LongAdder();

  private final Use use;
  private final Thread thread;
  private boolean closed;

  /**
   * Begins.
   *
   * @param interval zero: nothing is ever read
   * @param damaged is told of files that a store has lost a part of, whoever finds out
   */
  public Scrubber(Duration interval, InstantSource clock, Consumer<FileId> damaged) {
    this.interval = interval;
    this.clock = clock;
    this.damaged = damaged;
    this.use = new Use(this::uses, clock.millis());
    this.thread = Thread.ofPlatform().name("osd-scrub").daemon().start(this::work);
  }

  /** From now on it is read, too; to be removed before it is closed. */
  public void add(ObjectStore store) {
    store.faults().tellDamagedFilesTo(damaged);
    if (interval.isZero()) {
      return;
    }
    try {
      scrubs.put(store, store.scrub(interval, clock.millis()));
      synchronized (this) {
        notifyAll();
      }
    } catch (IOException e) {
      LOG.warn("osd={} event=not-checked cause=\"{}\"", store.osd(), e.getMessage());
    }
  }

  /** Nothing of it is read any more; may wait for a moment. */
  public void remove(ObjectStore store) {
    Scrub scrub = scrubs.remove(store);
    if (scrub != null) {
      scrub.end();
      mendedBefore.addAndGet(store.mended());
    }
  }

  /** Somebody uses the node's disk. */
  public void used() {
    uses.increment();
  }

  public Found found() {
    return new Found(
        readBytes.get(),
        mendedBefore.get() + scrubs.keySet().stream().mapToLong(ObjectStore::mended).sum(),
        scrubs.values().stream().mapToInt(Scrub::damaged).sum());
  }

  /** Nobody interrupts it: that would close the files that it reads, which are not its own. */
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
    for (ObjectStore store : List.copyOf(scrubs.keySet())) {
      Scrub scrub = scrubs.get(store);
      if (scrub != null) {
        rest = shorter(rest, step(store, scrub, isBusy));
      }
    }
    return rest;
  }

  private long uses() {
    return uses.sum() + scrubs.keySet().stream().mapToLong(ObjectStore::uses).sum();
  }

  private Duration step(ObjectStore store, Scrub scrub, boolean isBusy) {
    try {
      return scrub.step(clock.millis(), isBusy, readBytes::addAndGet);
    } catch (RuntimeException | OutOfMemoryError e) { // the other stores are to be read, too
      if (scrubs.containsKey(store)) {
        store.faults().tell(String.valueOf(e), "not everything can be checked: " + e);
        LOG.debug("osd={} event=not-checked", store.osd(), e);
      }
      return ScrubCore.LONGEST_REST;
    }
  }

  private static Duration shorter(Duration a, Duration b) {
    return a.compareTo(b) < 0 ? a : b;
  }

  /** Returns whether it is to end. */
  private synchronized boolean rest(Duration time) throws InterruptedException {
    if (!closed && time.isPositive()) {
      TimeUnit.NANOSECONDS.timedWait(this, time.toNanos());
    }
    return closed;
  }

  /** Nothing is read any more; may wait for a moment. */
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
