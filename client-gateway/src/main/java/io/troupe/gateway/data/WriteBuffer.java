package io.troupe.gateway.data;

import io.troupe.actors.fs.FileTime;
import io.troupe.gateway.journal.WriteJournalEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The buffered writes of one file that no OSD has acknowledged, and the order in which they may be
 * sent. Not thread-safe; no I/O, no clock.
 */
final class WriteBuffer {
  /** Half of what {@link io.troupe.gateway.io.ThrottledObjectIo} allows one file on one OSD. */
  private static final int MAX_IN_FLIGHT = 64;

  private static final int MAX_ONE_BY_ONE = 8;

  /** One write, or several adjacent ones, within one object. */
  static final class Extent {
    final WriteMemoryBudget.Copy copy;
    final OsdDirtyDataLimit window;
    final long sequence;
    final long offset;

    /** The size of the file before this write. */
    final long sizeBeforeBytes;

    int lengthBytes;

    /** When the write was accepted, and how much its OSD had to take before it. */
    long acceptedNanos;

    long aheadBytes;

    /** The MRC does not know the file, and will not before this write is acknowledged. */
    boolean isUnpublished;

    /** The next attempt asks the OSD for a sync. */
    boolean carriesSync;

    /** Earlier writes may still be missing after that sync. */
    boolean followsUnsynced;

    /** The size mark of the new file is still on its way to the MRC. */
    boolean precedesMark;

    /** A full OSD has refused the write after its file was closed. */
    boolean usesReserve;

    /** The extent was in flight when the buffer was discarded, and is not resent. */
    boolean isDiscarded;

    Extent(
        WriteMemoryBudget.Copy copy,
        OsdDirtyDataLimit window,
        long sequence,
        long offset,
        long sizeBefore) {
      this.copy = copy;
      this.window = window;
      this.sequence = sequence;
      this.offset = offset;
      this.sizeBeforeBytes = sizeBefore;
      this.lengthBytes = copy.entry().lengthBytes();
    }

    long end() {
      return offset + lengthBytes;
    }

    boolean overlaps(long from, long to) {
      return offset < to && from < end();
    }
  }

  /** The halves of a split extent share their sequence number. */
  private static final Comparator<Extent> ORDER =
      Comparator.<Extent>comparingLong(e -> e.sequence).thenComparingLong(e -> e.offset);

  private final NavigableSet<Extent> all = new TreeSet<>(ORDER);
  private final NavigableSet<Extent> queued = new TreeSet<>(ORDER);
  private final List<Extent> inFlight = new ArrayList<>();
  private final boolean ordersOverlaps;

  /** The newest extent, while it is held back so that the next write can join it. */
  private @Nullable Extent tail;

  private long lastSequence;
  private boolean isOneByOne;

  WriteBuffer(boolean ordersOverlaps) {
    this.ordersOverlaps = ordersOverlaps;
  }

  /** Whether the extents are few enough to be sent one by one within a recall's deadline. */
  boolean isShort() {
    return all.size() < MAX_ONE_BY_ONE;
  }

  boolean isFull() {
    return isOneByOne && !isShort();
  }

  /** Whether the extents could be buffered appends, which the journal does not mark. */
  boolean mayHoldAppends() {
    return all.stream().mapToLong(e -> e.sequence).distinct().count() <= MAX_ONE_BY_ONE
        && all.stream().anyMatch(e -> e.offset == e.sizeBeforeBytes);
  }

  /** Limits the extents in flight to one. */
  void setOneByOne(boolean isOn) {
    isOneByOne = isOn;
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  /** Whether all extents belong to one OSD's window, and total at most so many bytes. */
  boolean isAllFor(OsdDirtyDataLimit window, long maxBytes) {
    long bytes = 0;
    for (Extent extent : all) {
      bytes += extent.lengthBytes;
      if (bytes > maxBytes || !extent.window.equals(window)) {
        return false;
      }
    }
    return true;
  }

  boolean hasInFlight() {
    return !inFlight.isEmpty();
  }

  Optional<Extent> oldest() {
    return all.isEmpty() ? Optional.empty() : Optional.of(all.first());
  }

  /** Prevents the next process from sending the extents under their delegation lease. */
  void clearLeases() {
    all.forEach(extent -> extent.copy.entry().setLeaseNumber(0));
  }

  /**
   * Keeps the next process from sending any extent, even one in flight, which would leave zeros in
   * place of the earlier ones. The newest goes first, in case this process dies meanwhile.
   */
  void markLost() {
    for (Extent e : all) { // no remaining entry may record the size after a lost one
      e.copy.entry().setLatest(Math.max(e.sizeBeforeBytes, e.end()), e.copy.entry().mtime());
    }
    all.descendingSet().forEach(e -> e.copy.entry().setState(WriteJournalEntry.State.LOST));
  }

  Optional<Extent> tail() {
    return Optional.ofNullable(tail);
  }

  void removeTail() {
    tail().ifPresent(all::remove);
    tail = null;
  }

  /** Records the file's size and time in the journal entries of all extents. */
  void setLatest(long sizeBytes, FileTime mtime) {
    all.forEach(extent -> extent.copy.entry().setLatest(sizeBytes, mtime));
  }

  long nextSequence() {
    return ++lastSequence;
  }

  long lastSequence() {
    return lastSequence;
  }

  /** Adds the newest extent, which becomes the tail. */
  void add(Extent extent) {
    sealTail();
    tail = extent;
    lastSequence = Math.max(lastSequence, extent.sequence);
    all.add(extent);
  }

  /** Queues the tail for sending. */
  void sealTail() {
    if (tail != null) {
      tail.copy.shrink();
      queued.add(tail);
      tail = null;
    }
  }

  /** The sequence number of the newest extent that overlaps the range, or 0. */
  long lastOverlapping(long from, long to) {
    for (Extent extent : all.descendingSet()) {
      if (extent.overlaps(from, to)) {
        return extent.sequence;
      }
    }
    return 0;
  }

  /** The oldest queued extent, if it may be sent now; {@link #sending} follows if it is. */
  Optional<Extent> next() {
    if (queued.isEmpty() || inFlight.size() >= (isOneByOne ? 1 : MAX_IN_FLIGHT)) {
      return Optional.empty();
    }
    Extent first = queued.first();
    for (Extent earlier : inFlight) {
      if (ordersOverlaps && earlier.overlaps(first.offset, first.end())) {
        return Optional.empty();
      }
    }
    return Optional.of(first);
  }

  void sending(Extent extent) {
    queued.remove(extent);
    inFlight.add(extent);
  }

  /** Queues an extent again after a failed attempt, or the second half of one that was split. */
  void requeue(Extent extent) {
    inFlight.remove(extent);
    all.add(extent);
    queued.add(extent);
  }

  /** Removes an extent that was in flight. */
  void remove(Extent extent) {
    inFlight.remove(extent);
    all.remove(extent);
  }

  /** Removes and returns the extents that are not in flight, and marks the others as discarded. */
  List<Extent> discard() {
    sealTail();
    List<Extent> removed = List.copyOf(queued);
    removed.forEach(all::remove);
    queued.clear();
    inFlight.forEach(extent -> extent.isDiscarded = true);
    return removed;
  }
}
