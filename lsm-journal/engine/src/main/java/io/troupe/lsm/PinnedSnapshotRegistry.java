package io.troupe.lsm;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** Tracks the sequence numbers pinned by open snapshots. Thread-safe. */
final class PinnedSnapshotRegistry {

  private final TreeMap<Long, Pin> pinned = new TreeMap<>();

  /** The reference count of a sequence number, and the time of its first pin. */
  private record Pin(int count, long sinceNanos) {}

  private final LongSupplier nanoClock;

  PinnedSnapshotRegistry(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /**
   * Pins the current sequence number. It is read under the lock, so a compaction either sees the
   * pin or has only older inputs.
   */
  synchronized long pin(LongSupplier current) {
    long sequence = current.getAsLong();
    add(sequence);
    return sequence;
  }

  /** Adds a reference to an already pinned sequence number. */
  synchronized void pinAgain(long sequence) {
    if (!pinned.containsKey(sequence)) {
      throw new IllegalStateException(
          "sequence number " + sequence + " is no longer pinned by an open snapshot");
    }
    add(sequence);
  }

  private void add(long sequence) {
    Pin pin = pinned.get(sequence);
    pinned.put(
        sequence,
        pin == null
            ? new Pin(1, nanoClock.getAsLong())
            : new Pin(pin.count() + 1, pin.sinceNanos()));
  }

  synchronized void unpin(long sequence) {
    pinned.computeIfPresent(
        sequence, (s, pin) -> pin.count() == 1 ? null : new Pin(pin.count() - 1, pin.sinceNanos()));
  }

  /** The pinned sequence numbers, ascending. */
  synchronized long[] all() {
    return pinned.keySet().stream().mapToLong(Long::longValue).toArray();
  }

  synchronized int size() {
    return pinned.values().stream().mapToInt(Pin::count).sum();
  }

  /** Returns the lowest pinned sequence number, or {@code otherwise} if there is none. */
  synchronized long oldest(long otherwise) {
    Map.Entry<Long, Pin> first = pinned.firstEntry();
    return first == null ? otherwise : first.getKey();
  }

  /** Returns the age of the oldest pin, or 0 if there is none. */
  synchronized long oldestNanos() {
    Map.Entry<Long, Pin> first = pinned.firstEntry();
    return first == null ? 0 : nanoClock.getAsLong() - first.getValue().sinceNanos();
  }
}
