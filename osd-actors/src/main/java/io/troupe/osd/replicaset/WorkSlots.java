package io.troupe.osd.replicaset;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;

/**
 * Limits how many sets of an OSD do one kind of bulk work at once, and thus its buffers and seeks.
 * Sets get their turns in order. Thread-safe; times are in nanoseconds.
 */
final class WorkSlots {
  /** How often a waiting set asks again, since no event tells it that a holder has stalled. */
  static final Duration RETRY = Duration.ofMillis(250);

  private final int slots;
  private final long stallNanos;

  /** When each holder last asked. */
  private final Map<Runnable, Long> holders = new HashMap<>();

  private final SequencedSet<Runnable> waiting = new LinkedHashSet<>();

  /**
   * Creates free slots.
   *
   * @param stall a holder that has not asked for this long does not count
   */
  WorkSlots(int slots, Duration stall) {
    this.slots = slots;
    this.stallNanos = stall.toNanos();
  }

  /**
   * Takes or renews a slot, or else joins the queue.
   *
   * @param owner identifies the caller, and runs when it gets its turn; must not block
   */
  synchronized boolean tryAcquire(Runnable owner, long now) {
    if (holders.replace(owner, now) == null) {
      waiting.add(owner);
      grant(owner, now);
    }
    return holders.containsKey(owner);
  }

  /** Gives up a slot or a place in the queue, if the owner has one. */
  synchronized void release(Runnable owner, long now) {
    waiting.remove(owner);
    holders.remove(owner);
    grant(owner, now);
  }

  synchronized boolean isContended() {
    return !waiting.isEmpty();
  }

  private void grant(Runnable caller, long now) {
    while (!waiting.isEmpty()
        && holders.values().stream().filter(at -> now - at < stallNanos).count() < slots) {
      Runnable next = waiting.removeFirst();
      holders.put(next, now);
      if (!next.equals(caller)) {
        next.run();
      }
    }
  }
}
